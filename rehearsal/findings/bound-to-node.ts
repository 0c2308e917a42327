import { isWhole, type ServiceOutcome } from "../outcome.ts"
import { downtime, namesOf, type Rule, seenIn } from "./rule.ts"

export const boundToNode: Rule<{
  readonly running: number
  readonly desired: number
  readonly reason: string | undefined
}> = {
  id: "bound-to-node",
  page: {
    title: "A service waits for its node",
    scenario:
      "A node is lost or drained, and no other one fits the task's constraints or has room for it. It runs again when the node is back.",
    remedy: "For a service that stays with its data, this is as it should be. Otherwise let more nodes fit.",
    example: `
services:
  app:
    image: nginx:1.27
    deploy: { placement: { constraints: [node.labels.app == true] } }`,
    atHome: [
      "docker node update --label-add app=true NODE",
      "docker node update --availability drain NODE   # the one that runs the task",
      "docker service ps --no-trunc try_app",
    ],
  },
  find(subject) {
    // A global service that fits one node asks for no task while that is away.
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
