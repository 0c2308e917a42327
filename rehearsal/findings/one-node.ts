import { type Millis, minutes } from "../../core/instant.ts"
import { isWhole } from "../outcome.ts"
import { boundToNode } from "./bound-to-node.ts"
import { type Draft, edit, namesWithTimes, noticed, type Rule, type Subject, seenIn } from "./rule.ts"
import { conditionsOfDoubling, mayOverlap } from "./updates.ts"

export const oneNode: Rule<{ readonly time_ms: Millis }> = {
  id: "one-node",
  severity: "short-outage",
  advice: () => "one replica, which is down briefly when its node fails",
  page: {
    title: "A service is down until another node takes over",
    scenario:
      "The node of its only task is lost or drained. This is a note if the service has state, or is not user-facing.",
    remedy: "A second replica.",
    example: "services: { app: { image: nginx:1.27, ports: [ 8080:80 ] } }",
  },
  find(subject) {
    const { service } = subject
    const seen = seenIn(subject, ["node lost", "node drained"], (own) => own.outage_ms >= noticed && isWhole(own))
    if (seen === undefined || !service.isCalled || boundToNode.find(subject)) return undefined
    return {
      level: "note",
      key: "deploy.replicas",
      outcomes: seen.outcomes,
      facts: { time_ms: seen.worst.outage_ms },
      ...(service.servesUsers && { proposal: secondReplica(subject) }),
    }
  },
  harm: ({ outage_ms }) => outage_ms,
  // The outage is much longer if the lost node happens to be the leader.
  noise_ms: minutes(1),
  groupBy: () => "",
  words: (_, group) => ({
    text: `${namesWithTimes(group)} ${group.length > 1 ? "are down when their" : "is down when its"} node is lost or drained, until another node takes over`,
  }),
}

function secondReplica(subject: Subject): Draft | undefined {
  const { service } = subject
  if (service.mode !== "replicated" || service.replicas !== 1 || !mayOverlap(service)) return undefined
  // A service with the Docker socket may need a manager, and the second replica could land on a worker.
  const asksEngine = service.container.Mounts?.some(({ Source }) => Source?.endsWith("docker.sock"))
  if (asksEngine && !service.isOnManagers) return undefined
  return { edits: [edit(service, "deploy.replicas", 2)], onlyIf: conditionsOfDoubling(subject) }
}
