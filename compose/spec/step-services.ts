// If any `pre_start` step of a service has a key beyond `stepKeys`, turns each of its steps into a service, except
// those with `per_replica`. On a cluster, the other services then wait for such a step, its mounts are shipped and its
// keys are checked. A service with only plain steps keeps the specs of convert/project/hooks.ts, because another spec
// would run a deployed migration again.

import { rollbackLabel } from "../../core/model/labels/rollback-label.ts"
import type { MappingNode, Node } from "../document.ts"
import { stepKeys } from "../keys/build.ts"
import { goText } from "../scalar-text.ts"
import { failureAt } from "./load-failure.ts"
import {
  changeField,
  child,
  fieldsOf,
  has,
  itemsOf,
  mapFields,
  mappingNode,
  mappingOf,
  scalarNode,
  sequenceNode,
  textOf,
  withField,
  withoutField,
} from "./nodes.ts"
import { mergeMappings, unique } from "./passes.ts"

/** The keys that a step inherits from its service, as in core/model/labels/values/init-step.ts. */
const inherited = `profiles depends_on environment env_file working_dir volumes secrets configs extra_hosts dns dns_opt
  dns_search network_mode networks logging`.split(/\s+/)
const inheritedWithImage = ["user", "platform", "pull_policy"]

const furtherKey = (step: Node): string | undefined =>
  [...fieldsOf(step).keys()].find((key) => !(key in stepKeys) && !key.startsWith("x-"))

const isSetTo = (node: Node | undefined, text: string): boolean => node !== undefined && goText(node) === text

export function withStepServices(root: MappingNode, project: string): MappingNode {
  const given = child(root, "services")
  if (given?.kind !== "mapping") return root
  let services = given
  for (const [name, { node }] of given.fields) {
    if (node.kind !== "mapping" || !itemsOf(child(node, "pre_start")).some(furtherKey)) continue
    for (const [key, service] of expanded(name, node, textOf(child(node, "image")) ?? `${project}-${name}`)) {
      if (key !== name && has(given, key))
        throw failureAt("consistency", `a step of ${name} needs the name ${key}`, node)
      services = withField(services, key, service)
    }
  }
  return services === given ? root : unique(withField(root, "services", services))
}

function expanded(name: string, service: MappingNode, image: string): ReadonlyMap<string, MappingNode> {
  const steps = itemsOf(child(service, "pre_start"))
  const perReplica = steps.filter((step) => isSetTo(child(step, "per_replica"), "true"))
  const wrong = perReplica.find(furtherKey)
  if (wrong)
    throw failureAt("consistency", `service ${name}: a step with per_replica cannot have ${furtherKey(wrong)}`, wrong)

  const isOff = isSetTo(child(service, "scale") ?? child(child(service, "deploy"), "replicas"), "0")
  const made = new Map<string, MappingNode>()
  let waiting = service
  for (const step of isOff ? [] : steps) {
    if (step.kind !== "mapping" || perReplica.includes(step)) continue
    const key = `${name}-pre-start-${made.size + 1}`
    made.set(key, stepService(waiting, withoutField(step, "per_replica"), image))
    const condition = mappingOf(step.at, { condition: "service_completed_successfully", required: true })
    const others = mappingNode(service.at, fieldsOf(child(service, "depends_on")))
    waiting = withField(service, "depends_on", withField(others, key, condition))
  }
  return made.set(name, withField(waiting, "pre_start", sequenceNode(service.at, perReplica)))
}

function stepService(service: MappingNode, step: MappingNode, image: string): MappingNode {
  const keys = (textOf(child(step, "image")) ?? image) === image ? [...inherited, ...inheritedWithImage] : inherited
  const hasOwnNetwork = has(step, "network_mode") || has(step, "networks")
  let base = mapFields(service, (node, key) => {
    if (key === "labels") return rollbackLabelIn(node)
    if (key === "deploy" && node.kind === "mapping")
      return mapFields(node, (part, name) =>
        name === "labels" ? rollbackLabelIn(part) : name === "placement" ? part : undefined,
      )
    return keys.includes(key) && !(hasOwnNetwork && key.startsWith("network")) ? node : undefined
  })
  // The step must not get the service's network aliases.
  base = changeField(base, "networks", (all) =>
    all.kind === "mapping" ? mapFields(all, ({ at }) => scalarNode(at, null)) : all,
  )
  return { ...mergeMappings(withField(base, "image", scalarNode(step.at, image)), step, "services.x", []), at: step.at }
}

const rollbackLabelIn = (labels: Node): Node =>
  labels.kind === "mapping"
    ? mapFields(labels, (value, key) => (key === rollbackLabel ? value : undefined))
    : sequenceNode(
        labels.at,
        itemsOf(labels).filter((label) => goText(label).startsWith(`${rollbackLabel}=`)),
      )
