// Supports proxies such as Traefik. They find their backends through the Docker socket, which lists only the containers
// of one node.

import { exposedPorts } from "../../compose/engine/container-body.ts"
import { labels as composeLabels } from "../../compose/engine/labels.ts"
import type { Project, Service } from "../../compose/spec/types.ts"
import { exposeLabel } from "../../core/model/labels/values/container-keys.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { groupsAmong, togetherLabel } from "../../core/model/together.ts"
import { constraintsOf, nodeMatches } from "../../scheduler/placement/constraint.ts"
import type { Node } from "../types.ts"

const mountsSocket = ({ volumes = [] }: Service): boolean =>
  volumes.some(
    ({ type, source, target }) => type === "bind" && [source, target].some((path) => path?.endsWith("/docker.sock")),
  )

const hasLabel = ({ labels }: Service, pattern: RegExp): boolean =>
  [...(labels?.keys() ?? [])].some((label) => pattern.test(label))

/** Whether Traefik, caddy-docker-proxy or nginx-proxy forwards requests to a service. */
function isBackend(service: Service, { services }: Project): boolean {
  if (service.labels?.get("traefik.enable") === "false") return false
  if (hasLabel(service, /^(traefik\.|caddy($|[._]))/) || service.environment?.has("VIRTUAL_HOST")) return true
  // With a default rule, Traefik also routes to containers without labels.
  return (
    service.expose !== undefined &&
    [...services.values()].some(({ command }) => /docker\.defaultrule/i.test(String(command)))
  )
}

/** Whether a service's labels name its port, and a rule for each of its Traefik routers. */
function needsNoDefaults(service: Service): boolean {
  const labels = [...(service.labels?.keys() ?? [])]
  const routers = labels.flatMap((label) => /^traefik\.http\.routers\.[^.]+/.exec(label)?.[0] ?? [])
  const hasRules = routers.length > 0 && routers.every((router) => labels.includes(`${router}.rule`))
  return hasRules && hasLabel(service, /^traefik\.http\.services\..*\.server\.port$/)
}

/** Labels by which other tools on the socket choose containers. */
const toolLabel = /^(autoheal$|(ofelia|deunhealth|docker-volume-backup|homepage|sablier)\.)/

/**
 * Places a service that mounts the socket on the same node as the services that it reads, and gives their containers
 * the labels that it looks for.
 */
export function withProxySupport(
  spec: ServiceSpec,
  key: string,
  project: Project,
  deployed?: ServiceSpec,
): ServiceSpec {
  const service = project.services.get(key)
  if (service === undefined) return spec

  const isRead = (other: Service): boolean => isBackend(other, project) || hasLabel(other, toolLabel)
  const readers = [...project.services.values()].filter(
    (other) => mountsSocket(other) && other.deploy?.mode !== "global",
  )
  const hasGroup = readers.length > 0 && [...project.services.values()].some(isRead)
  const isMember = hasGroup && (readers.includes(service) || isRead(service))
  const placed = isMember ? { ...spec, Labels: { ...spec.Labels, [`${togetherLabel}socket`]: "true" } } : spec

  // Add no labels to a database behind a TCP router that names its port: it needs none, and new labels would replace
  // its container.
  const isComplete = hasLabel(service, /^traefik\.tcp\..*\.port$/) && !hasLabel(service, /^traefik\.http\./)
  if (!isBackend(service, project) || isComplete) return placed
  const runsWithout = deployed && !deployed.TaskTemplate.ContainerSpec?.Labels?.[composeLabels.service]
  if (runsWithout && needsNoDefaults(service)) return placed

  const published = (service.ports ?? []).map(({ target, protocol = "tcp" }) => `${target}/${protocol}`)
  const ports = new Set([...(service.expose ?? []).flatMap(exposedPorts), ...published])
  const { ContainerSpec } = spec.TaskTemplate
  const Labels = {
    // Traefik names its services and default rules after compose's project and service labels.
    [composeLabels.project]: project.name,
    [composeLabels.service]: key,
    ...(ports.size > 0 && { [exposeLabel]: [...ports].join(",") }),
    ...ContainerSpec?.Labels,
  }
  return { ...placed, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: { ...ContainerSpec, Labels } } }
}

/** Refusals for groups whose constraints no single node meets. */
export function separatedGroups(specs: ReadonlyArray<ServiceSpec>, nodes: ReadonlyArray<Node>): ReadonlyArray<string> {
  return groupsAmong(specs.map((Spec) => ({ Spec }))).flatMap((group) => {
    const constraints = group.flatMap(({ Spec }) => constraintsOf(Spec.TaskTemplate))
    if (nodes.some((node) => nodeMatches(constraints, node))) return []
    const names = group.map(({ Spec }) => Spec.Name).join(", ")
    const isProxied = group.some(({ Spec }) => Spec.Labels?.[`${togetherLabel}socket`])
    const reason = isProxied ? ", because the Docker socket shows only that node's containers" : ""
    return `${names} must run on one node${reason}. No node meets all their constraints`
  })
}
