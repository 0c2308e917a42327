import { joined } from "../../core/counted.ts"
import { isWhole } from "../outcome.ts"
import { type ServiceProfile, startsFirst } from "../stack/profile.ts"
import { namesOf, type Rule, seenIn, verb } from "./rule.ts"
import { stopFirst } from "./updates.ts"

interface Facts {
  readonly reason: string
  /** The name of the smaller cluster on which the update hangs, if it does not on the rehearsal's own. */
  readonly cluster: string | undefined
  /** The host ports that the new task waits for. */
  readonly ports?: ReadonlyArray<string>
  /** Set if only the step from the deployed version hangs. */
  readonly isOnce?: true
}

export const updateHangs: Rule<Facts> = {
  id: "update-hangs",
  severity: "stays-down",
  on: "swarm",
  page: {
    title: "An update never completes",
    scenario:
      "With `order: start-first`, the new task needs a host port, a slot or memory that the old task holds. It stays pending, so nothing rolls back. Unless you describe your cluster, smaller ones are tried too.",
    remedy: "`order: stop-first`, or keep a node free.",
    example:
      "services: { app: { image: nginx:1.27, ports: [ { target: 80, published: 8080, mode: host } ], deploy: { mode: global, update_config: { order: start-first } } } }",
  },
  find(subject) {
    const { service } = subject
    const key = "deploy.update_config.order"
    const waiting = (kind: "update" | "tight update") =>
      seenIn(subject, [kind], (own, { release }) => release === "good" && own.waiting !== undefined && isWhole(own))
    const deploying = seenIn(subject, ["deployment"], (own) => own.waiting !== undefined && isWhole(own))
    const seen = waiting("update") ?? (startsFirst(service) ? deploying : undefined) ?? waiting("tight update")
    if (seen === undefined) {
      // The scheduler does not know of ports on the host's network, so the new task fails instead of waiting.
      const collides = service.hasHostNetwork && service.isServer && service.mode === "global" && startsFirst(service)
      const facts = { reason: "on the host's network the old task holds the port", cluster: undefined }
      return collides ? { level: "problem", key, facts, proposal: stopFirst(service) } : undefined
    }
    const reason = seen.worst.waiting ?? ""
    const facts: Facts = {
      reason,
      cluster: seen.scenario.cluster?.name,
      ...(reason.includes("host-mode port") && { ports: hostPorts(service) }),
      ...(seen === deploying && { isOnce: true }),
    }
    const { outcomes } = seen
    if (facts.cluster === undefined) return { level: "problem", key, outcomes, facts, proposal: stopFirst(service) }
    // A lack of resources on a smaller cluster is only a note, since both the number and size of its nodes are guesses.
    if (facts.reason.includes("insufficient resources")) return { level: "note", key, outcomes, facts }
    const caveat = "only if no node is free for one more task; if one is, describe your nodes under cluster instead"
    return { level: "problem", key, outcomes, facts, proposal: { ...stopFirst(service), caveat } }
  },
  inDeployment: ({ cluster }) =>
    cluster
      ? `the update never finishes on a cluster of ${cluster}, and yours is unknown`
      : "the update never finishes",
  spoilsUpdates: true,
  words({ level, facts: { reason, cluster, ports = [], isOnce } }, group) {
    const where = cluster ? ` on a cluster of ${cluster}` : ""
    const condition = level === "note" ? ", unless nodes are larger than assumed" : ""
    const cause =
      ports.length > 0
        ? `the new task needs host ${verb(ports, "port", "ports")} ${joined(ports, "and")}, which the old task still holds`
        : "no node has capacity for the new task beside the old one"
    return {
      text: `${isOnce ? "this" : "every"} update of ${namesOf(group)} waits forever${where}${condition}: with start-first, ${cause}`,
      detail: reason,
    }
  },
}

function hostPorts({ spec }: ServiceProfile): ReadonlyArray<string> {
  const ports = (spec.EndpointSpec?.Ports ?? []).filter((port) => port.PublishMode === "host" && port.PublishedPort)
  return [...new Set(ports.map(({ PublishedPort }) => String(PublishedPort)))]
}
