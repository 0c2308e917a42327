import { mostFragile, mountName } from "../stack/storage.ts"
import type { Rule } from "./rule.ts"

const dataPath = /data|\bdb\b|sql|stor(e|age)|state|\/lib\/|\/config\/?$|\/home\/?$/i

export const sharedData: Rule<string> = {
  id: "shared-data",
  page: {
    title: "Replicas write to the same data",
    scenario:
      "Several replicas mount one shared volume or one folder. Databases, also embedded ones such as SQLite, expect to be alone with their files.",
    remedy:
      "Run one replica, or mount it read-only. If the program is made to share its files, as for uploads, name the service under `stateless`.",
    example: `
services:
  app:
    image: postgres:16
    environment: { POSTGRES_PASSWORD: example }
    volumes: ["/mnt/nfs/try:/var/lib/postgresql/data"]
    deploy: { replicas: 2 }`,
    atHome: ["docker service logs try_app"],
  },
  find({ service }) {
    const { mode, replicas, known, spec, data } = service
    const hasOwnHost = known.state === "replicated" && spec.TaskTemplate.Placement?.MaxReplicas === 1
    const shared = data.filter(
      ({ kind, isPerReplica }) => !isPerReplica && (kind === "shared" || (kind === "folder" && !hasOwnHost)),
    )
    const mount = mostFragile(shared)
    const isSeveral =
      mode === "global" ? mount?.kind === "shared" && known.state === "own" : mode === "replicated" && replicas > 1
    if (mount === undefined || !isSeveral) return undefined
    // Members of a cluster have a folder each as long as no two meet on a node.
    const isMeant = mount.isUploads || (known.state === "replicated" && mount.kind === "folder")
    // The same path on several hosts is as often a copy of code or settings.
    const isVague = mount.kind === "folder" && !known.state && !dataPath.test(`${mount.source} ${mount.target}`)
    return { level: isMeant || isVague ? "note" : "problem", key: "deploy.replicas", facts: mount.source }
  },
  words: ({ service, facts }) => ({
    text: `all replicas of ${service} can write to ${mountName(facts)}`,
    detail: `a database in it breaks: run one replica (of a cluster, one on each node), or say stateless: [${service}] if they can share it`,
  }),
}
