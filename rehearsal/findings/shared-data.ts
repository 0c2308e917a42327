import { bindingOf, type ServiceProfile } from "../stack/profile.ts"
import { mostFragile, mountName } from "../stack/storage.ts"
import { namesOf, type Rule } from "./rule.ts"

const dataPath = /data|\bdb\b|sql|stor(e|age)|state|\/lib\/|\/config\/?$|\/home\/?$/i

export const sharedData: Rule<string> = {
  id: "shared-data",
  severity: "loses-data",
  page: {
    title: "Several containers write to the same data",
    scenario:
      "Replicas, or two database services, mount one volume or folder. Databases, including SQLite, need their files to themselves.",
    remedy:
      "Run one replica, or give each its own volume. If the program can share its files, list it under `stateless`.",
    example: "services: { app: { image: mongo:7, volumes: [ /mnt/nfs/try:/data/db ], deploy: { replicas: 2 } } }",
  },
  find({ service, stack, nodes }) {
    const { mode, replicas, known, spec, data } = service
    const isDataFolder = (
      { known: { data: folder, clientPort }, data: mounts }: ServiceProfile,
      source: string,
    ): boolean =>
      clientPort !== undefined &&
      mounts.some((one) => one.source === source && one.target === folder && !one.isPerReplica)
    // Constraints may keep two services on different nodes.
    const meets = (other: ServiceProfile): boolean =>
      other !== service && String(bindingOf(other)) === String(bindingOf(service))
    const taken = data.find(
      ({ source }) =>
        isDataFolder(service, source) && stack.some((other) => meets(other) && isDataFolder(other, source)),
    )
    if (taken) return { level: "problem", key: "volumes", facts: taken.source }
    const hasOwnHost = known.state === "replicated" && spec.TaskTemplate.Placement?.MaxReplicas === 1
    const shared = data.filter(
      ({ kind, isPerReplica }) =>
        !isPerReplica &&
        (kind === "shared" ||
          (kind === "local" && nodes.length === 1 && known.state === "own") ||
          (kind === "folder" && !hasOwnHost)),
    )
    const mount = mostFragile(shared)
    const isSeveral =
      mode === "global" ? mount?.kind === "shared" && known.state === "own" : mode === "replicated" && replicas > 1
    if (mount === undefined || !isSeveral) return undefined
    // Members of a cluster each have their own host folder, as long as no two run on the same node.
    const isMeant = mount.isUploads || (known.state === "replicated" && mount.kind === "folder")
    // A host folder that is not named like data is as likely to hold a copy of code or settings.
    const isVague = mount.kind === "folder" && !known.state && !dataPath.test(`${mount.source} ${mount.target}`)
    return { level: isMeant || isVague ? "note" : "problem", key: "deploy.replicas", facts: mount.source }
  },
  words: ({ service, facts }, group) => ({
    text: `${group.length > 1 ? namesOf(group) : `all replicas of ${service}`} can write to ${mountName(facts)}`,
    detail: `a database there breaks: give each its own, or set stateless: [${service}] if they can share it`,
  }),
}
