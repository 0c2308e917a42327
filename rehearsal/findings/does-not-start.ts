import { isWhole } from "../outcome.ts"
import { loss, namesOf, type Rule, seenIn, verb } from "./rule.ts"

export const doesNotStart: Rule<{
  readonly running: number
  readonly desired: number
  readonly reason: string | undefined
}> = {
  id: "does-not-start",
  severity: "cannot-work",
  page: {
    title: "A service does not start",
    scenario:
      "No node fits, the image does not exist, the health check gives up before the server responds, or `compose up` fails.",
    remedy: "See the reason in the report. If your nodes are larger, describe them under `cluster` or use `--like`.",
    example: "services: { app: { image: nginx:1.27, deploy: { resources: { reservations: { memory: 900G } } } } }",
  },
  find(subject) {
    const { service, as } = subject
    // `compose up` can also fail because of a job.
    const asServer = as === "compose" ? { ...service, mode: "replicated" as const } : service
    const seen = seenIn({ ...subject, service: asServer }, ["start"], (own) => !isWhole(own))
    if (seen === undefined) return undefined
    const { running, desired, reason } = seen.worst
    return { level: "problem", key: "image", outcomes: seen.outcomes, facts: { running, desired, reason } }
  },
  harm: loss,
  words: ({ facts: { running, desired, reason } }, group) => ({
    text:
      running > 0
        ? `only ${running} of ${desired} replicas of ${namesOf(group)} start`
        : reason?.endsWith("has no healthcheck configured")
          ? `services that wait for ${namesOf(group)} to be healthy do not start`
          : `${namesOf(group)} ${verb(group, "does", "do")} not start`,
    detail: reason,
  }),
}
