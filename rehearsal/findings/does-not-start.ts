import { isWhole } from "../outcome.ts"
import { loss, type Rule, seenIn } from "./rule.ts"

export const doesNotStart: Rule<{
  readonly running: number
  readonly desired: number
  readonly reason: string | undefined
}> = {
  id: "does-not-start",
  page: {
    title: "A service does not start",
    scenario:
      "The stack is deployed, and not all replicas run: no node fits, the image does not exist, or the health check gives up before the server answers.",
    remedy:
      "The report has the scheduler's reason. If your nodes are more or larger than the rehearsal's, describe them under `cluster`, or use `--like`.",
    example: `
services:
  app:
    image: nginx:1.27
    deploy: { resources: { reservations: { memory: 900G } } }`,
    atHome: ["docker service ps --no-trunc try_app"],
  },
  find(subject) {
    const seen = seenIn(subject, ["start"], (own) => !isWhole(own))
    if (seen === undefined) return undefined
    const { running, desired, reason } = seen.worst
    return { level: "problem", key: "image", outcomes: seen.outcomes, facts: { running, desired, reason } }
  },
  harm: loss,
  words: ({ service, facts: { running, desired, reason } }) => ({
    text: running > 0 ? `only ${running} of ${desired} replicas of ${service} start` : `${service} does not start`,
    detail: reason,
  }),
}
