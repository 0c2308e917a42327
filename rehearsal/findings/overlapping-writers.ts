import { joined } from "../../core/counted.ts"
import { repositoryOf } from "../../core/image-name.ts"
import { serverOfService } from "../../core/model/data/servers.ts"
import { startsFirst } from "../stack/profile.ts"
import { mostFragile, mountName } from "../stack/storage.ts"
import { fitsSeveralNodes, hasHome, hasLabelledHome } from "./conditions.ts"
import { namesOf, type Rule } from "./rule.ts"
import { sidesOf } from "./sides.ts"
import { stopFirst } from "./updates.ts"

export const overlappingWriters: Rule<string> = {
  id: "overlapping-writers",
  severity: "loses-data",
  on: "swarm",
  page: {
    title: "The old and the new task write to the same data",
    scenario:
      "With `order: start-first`, both use the same volume for a while. A database refuses to start, or is damaged.",
    remedy: "`order: stop-first`. If the program can share its files, list it under `stateless`.",
    example:
      "services: { app: { image: mongo:7, volumes: [ data:/data/db ], deploy: { update_config: { order: start-first } } } }, volumes: { data: {} }",
  },
  find(subject) {
    const { service, stack } = subject
    // Drydock stops the old task of a service with a protected volume first, unless a label allows two writers.
    if (hasLabelledHome(subject, service) || (hasHome(subject, service) && fitsSeveralNodes(subject))) return undefined
    if (sidesOf(subject.as).guardsStackData && serverOfService(service.spec)?.canShare === false) return undefined
    const mount = mostFragile(service.data)
    const isInRollback = service.spec.RollbackConfig?.Order === "start-first"
    if (mount === undefined || service.mode === "job" || !(startsFirst(service) || isInRollback)) return undefined
    // A host port, or a limit of one replica per node, keeps the old and the new task on different nodes.
    const areApart = service.hasHostPort || service.spec.TaskTemplate.Placement?.MaxReplicas === 1
    if (areApart && (mount.kind === "local" || mount.isOfOneHost)) return undefined
    // Replicas that share their data all the time overlap in any update order, and shared-data reports them.
    if (service.replicas > 1 && !mount.isPerReplica && service.known.state === undefined) return undefined
    const key = `deploy.${startsFirst(service) ? "update" : "rollback"}_config.order`
    const writers = stack.filter(({ data }) => data.some(({ source }) => source === mount.source))
    const isMeantForSeveral =
      (writers.length > 1 && !service.known.state) || repositoryOf(service.container.Image ?? "") === "registry"
    // A proxy gets only a note, because it writes nothing but certificates, every few months.
    if (mount.isUploads || isMeantForSeveral || service.known.role === "proxy")
      return { level: "note", key, facts: mount.source }
    const caveat = service.known.state
      ? undefined
      : "requests then fail in every update; if two may share these files, list the service under stateless instead"
    return { level: "problem", key, facts: mount.source, proposal: { ...stopFirst(service), caveat } }
  },
  inDeployment: (source, { service, before }) =>
    startsFirst(service) && before?.data.some((old) => old.source === source)
      ? `on one node, its old and its new task write to ${mountName(source)} at the same time`
      : undefined,
  spoilsUpdates: true,
  groupBy: () => "",
  words: (_, group) => ({
    text: `in an update, the old and the new task of ${namesOf(group)} write to ${joined(
      group.map(({ facts }) => mountName(facts)),
      "and",
    )} at the same time`,
    detail: "with order: start-first, a database there refuses to start or is damaged",
  }),
}
