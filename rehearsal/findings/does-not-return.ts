import { isWhole, type ServiceOutcome } from "../outcome.ts"
import type { ServiceProfile } from "../stack/profile.ts"
import { counted } from "../words.ts"
import { edit, loss, type Rule, seenIn } from "./rule.ts"

export const doesNotReturn: Rule<{
  readonly when: string
  readonly reason: string | undefined
  readonly ifItEnds?: boolean
}> = {
  id: "does-not-return",
  page: {
    title: "Tasks end, and nothing starts them again",
    scenario:
      "A node or the power is lost, or a database, in the stack or outside, is away for a minute and the program ends with an error meanwhile. `condition: none` never starts it again; `max_attempts` is used up in seconds.",
    remedy: "`condition: any` and no `max_attempts`. A `delay` keeps restarts from being a load.",
    example: `
services:
  app:
    image: nginx:1.27
    ports: ["8080:80"]
    environment: { DATABASE_URL: "postgres://db.example.com/shop" }
    deploy: { restart_policy: { max_attempts: 2 } }`,
    atHome: [
      "docker kill $(docker ps -qf name=try_app)   # three times, on the node of the task",
      "docker service ps --no-trunc try_app",
    ],
  },
  find(subject) {
    const { service } = subject
    const kinds = ["node lost", "node drained", "network cut", "power cut", "dependency lost"] as const
    const staysAway = (own: ServiceOutcome): boolean => !isWhole(own) && own.returned !== true
    // Programs often end without their database, and seldom without another program.
    const isStore = (name: string): boolean => subject.stack.every((one) => one.name !== name || keepsData(one))
    const lasting = seenIn(subject, kinds, (own, { gone }) => staysAway(own) && (!gone || isStore(gone.service)))
    const seen = lasting ?? seenIn(subject, ["dependency lost"], staysAway)
    if (seen === undefined) return undefined
    const { Condition, MaxAttempts } = service.spec.TaskTemplate.RestartPolicy ?? {}
    const edits = [
      ...(Condition === "none" ? [edit(service, "deploy.restart_policy.condition", "any")] : []),
      ...(MaxAttempts ? [edit(service, "deploy.restart_policy.max_attempts", 0)] : []),
    ]
    const onlyIf = service.isServer || (Condition ?? "any") === "any" ? [] : ["it is meant to run all the time"]
    const { title, node, kind } = seen.scenario
    const when =
      kind === "network cut" ? "its node is cut off for a minute" : node ? title.replace(node, "its node") : title
    const { gone } = seen.scenario
    const reason = gone ? `it is given up after ${counted(MaxAttempts ?? 0, "restart")}, for good` : seen.worst.reason
    const facts = { when, reason, ...(gone && { ifItEnds: true }) }
    const found = { key: "deploy.restart_policy", outcomes: seen.outcomes, facts }
    return seen === lasting
      ? { ...found, level: "problem", proposal: { edits, onlyIf } }
      : { ...found, level: "note", isDoubtful: true }
  },
  harm: loss,
  words: ({ service, facts: { when, reason, ifItEnds } }) => ({
    text: `${service} does not come back ${ifItEnds ? "if it ends with errors while" : "when"} ${when}`,
    detail: reason,
  }),
}

const keepsData = ({ name, known }: ServiceProfile): boolean =>
  (known.state ?? "none") !== "none" || /db\b|database|postgres|sql|mongo|redis|broker|queue/i.test(name)
