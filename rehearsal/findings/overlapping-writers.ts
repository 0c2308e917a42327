import { repositoryOf } from "../../core/image-name.ts"
import { isProxy } from "../stack/known-images.ts"
import { startsFirst } from "../stack/profile.ts"
import { mostFragile, mountName } from "../stack/storage.ts"
import type { Rule } from "./rule.ts"
import { stopFirst } from "./updates.ts"

export const overlappingWriters: Rule<string> = {
  id: "overlapping-writers",
  page: {
    title: "The old and the new task write to the same data",
    scenario:
      "With `order: start-first` the new task starts while the old one runs, in the same volume or folder. A database refuses to start there, or both write and the data is damaged.",
    remedy: "`order: stop-first`. If the program is made to share its files, name the service under `stateless`.",
    example: `
services:
  app:
    image: postgres:16
    environment: { POSTGRES_PASSWORD: example }
    volumes: ["data:/var/lib/postgresql/data"]
    deploy: { update_config: { order: start-first } }
volumes: { data: {} }`,
    atHome: [
      "docker service update --detach --force try_app   # on a swarm of one node",
      "docker service logs try_app",
    ],
  },
  find({ service, stack }) {
    const mount = mostFragile(service.data)
    const isInRollback = service.spec.RollbackConfig?.Order === "start-first"
    if (mount === undefined || service.mode === "job" || !(startsFirst(service) || isInRollback)) return undefined
    // A port of the host, or one place on each node, keeps the two on different nodes.
    const areApart = service.hasHostPort || service.spec.TaskTemplate.Placement?.MaxReplicas === 1
    if (areApart && (mount.kind === "local" || mount.isOfOneHost)) return undefined
    // Replicas that share their data all the time have a finding of their own, and the order changes nothing of it.
    if (service.replicas > 1 && !mount.isPerReplica && service.known.state === undefined) return undefined
    const key = `deploy.${startsFirst(service) ? "update" : "rollback"}_config.order`
    const writers = stack.filter(({ data }) => data.some(({ source }) => source === mount.source))
    const isMeantForSeveral =
      (writers.length > 1 && !service.known.state) || repositoryOf(service.container.Image ?? "") === "registry"
    // Proxies write certificates, every few months.
    if (mount.isUploads || isMeantForSeveral || isProxy(service.container))
      return { level: "note", key, facts: mount.source }
    const caveat = service.known.state
      ? undefined
      : "requests then fail in every update; if two may share these files, name the service under stateless instead"
    return { level: "problem", key, facts: mount.source, proposal: { ...stopFirst(service), caveat } }
  },
  spoilsUpdates: true,
  words: ({ service, facts }) => ({
    text: `two tasks of ${service} write to ${mountName(facts)} at once when one replaces the other`,
    detail: "with order: start-first a database in it refuses to start, or is damaged",
  }),
}
