import { isWhole, type ServiceOutcome } from "../outcome.ts"
import { downtime, namesOf, type Rule, seenIn } from "./rule.ts"

export const boundToNode: Rule<{
  readonly running: number
  readonly desired: number
  readonly reason: string | undefined
}> = {
  id: "bound-to-node",
  severity: "short-outage",
  page: {
    title: "A service waits for its node",
    scenario:
      "Its node is lost or drained, and no other node meets its constraints or has capacity. It runs again when the node is back.",
    remedy: "This is expected for a service that stays with its data. Otherwise let more nodes fit.",
    example:
      "services: { app: { image: nginx:1.27, deploy: { placement: { constraints: [ node.labels.app == true ] } } } }",
  },
  find(subject) {
    // A global service that fits only one node has no desired task while that node is down, so it looks complete.
    const waits = (own: ServiceOutcome): boolean =>
      isWhole(own) ? own.desired === 0 && own.outage_ms > 0 && subject.service.mode === "global" : own.returned === true
    const seen = seenIn(subject, ["node lost", "node drained"], waits)
    if (seen === undefined) return undefined
    const { running, desired, reason } = seen.worst
    return { level: "note", key: "deploy.placement", outcomes: seen.outcomes, facts: { running, desired, reason } }
  },
  harm: downtime,
  groupBy: (facts) => JSON.stringify(facts),
  words({ facts: { running, desired, reason } }, group) {
    const [is, has, its] = group.length > 1 ? ["are", "have", "their"] : ["is", "has", "its"]
    const left =
      running === 0
        ? `${is} down while ${its} node`
        : `${has} ${running} of ${desired} replicas while one of ${its} nodes`
    return { text: `${namesOf(group)} ${left} is lost`, detail: reason }
  },
}
