import { labelledPolicy } from "../../core/model/labels/volume-labels.ts"
import { bindingOf } from "../stack/profile.ts"
import { stayWithData } from "./binding.ts"
import { hasHome } from "./conditions.ts"
import { edit, ifLocal, namesOf, type Rule } from "./rule.ts"

export const splitVolume: Rule<{ readonly volume: string; readonly writer: string }> = {
  id: "split-volume",
  severity: "cannot-work",
  on: "swarm",
  page: {
    title: "Services share a volume, but not a node",
    scenario:
      "Each node has its own copy of a local volume. A reader on another node than the writer finds an empty folder.",
    remedy: "Pin both to one node, or use shared storage.",
    example:
      "services: { shop: { image: wordpress:6-fpm, volumes: [ site:/var/www/html ], deploy: { placement: { constraints: [ node.labels.shop == true ] } } }, app: { image: nginx:1.27, volumes: [ site:/usr/share/nginx/html:ro ] } }, volumes: { site: {} }",
  },
  find(subject) {
    const { service, stack, nodes } = subject
    const fitting = service.isOnManagers ? nodes.filter(({ role }) => role === "manager") : nodes
    for (const volume of service.localVolumes) {
      const writers = stack.filter(({ data }) => data.some(({ source }) => source === volume))
      const writer = writers.find((one) => bindingOf(one).length > 0) ?? writers[0]
      if (writer === undefined || writer === service || writer.mode === "global") continue
      const [own, theirs] = [bindingOf(service), bindingOf(writer)]
      // Every service that mounts a protected volume runs on the volume's home, unless it opts out with per-node.
      const optsOut = service.container.Mounts?.some(
        ({ Target = "" }) => labelledPolicy(service.spec.Labels, Target) === "per-node",
      )
      if (hasHome(subject, writer) && (hasHome(subject, service) || !optsOut)) continue
      // If both services are pinned, their different constraints may still select the same node.
      if (own.length > 0 && theirs.length > 0) continue
      // If both services write and the writer is not pinned, loses-volume or spread-data reports that.
      if (theirs.length === 0 && writers.includes(service)) continue
      if (service.mode === "global" || (writer.isOnManagers ? fitting : nodes).length < 2) continue
      const found = { level: "problem", key: "volumes", facts: { volume, writer: writer.name } } as const
      if (service.source.externalVolumes.includes(volume)) return { ...found, ...ifLocal(service, volume) }
      if (theirs.length === 0) return { ...found, proposal: stayWithData(subject, writer) }
      // A service with data gets no proposal, because following the writer would take it away from that data.
      if (service.data.length > 0) return found
      const edits = [edit(service, "deploy.placement.constraints", theirs)]
      return {
        ...found,
        proposal: {
          edits,
          caveat: `${service.name} then runs only where ${writer.name} does, and is down whenever that node is`,
        },
      }
    }
    return undefined
  },
  endangersData: true,
  words: ({ facts: { volume, writer } }, group) => ({
    text: `${namesOf(group)} cannot see what ${writer} writes to volume ${volume} when they run on different nodes`,
    detail: "each node has its own volume of that name, and no constraint keeps them together",
  }),
}
