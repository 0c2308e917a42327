import { counted } from "../../core/counted.ts"
import { isWhole, type ServiceOutcome } from "../outcome.ts"
import { loopsForever } from "../stack/roles.ts"
import { edit, loss, namesOf, type Rule, seenIn } from "./rule.ts"
import { restartAlways } from "./updates.ts"

export const doesNotReturn: Rule<{
  readonly when: string
  readonly reason: string | undefined
  readonly ifItEnds?: boolean
}> = {
  id: "does-not-return",
  severity: "stays-down",
  page: {
    title: "Nothing restarts a service",
    scenario:
      "A container crashes, or its node fails. Without `restart` on one host, or with `condition: none`, it stays down. `max_attempts` runs out within seconds, and without a `window` it counts all failures since the last update.",
    remedy: "`restart: unless-stopped`, or `condition: any` without `max_attempts`.",
    example:
      "services: { app: { image: nginx:1.27, ports: ['8080:80'], deploy: { restart_policy: { max_attempts: 2 } } } }",
  },
  find(subject) {
    const { service, stack, as } = subject
    const { restarts, known } = service
    const { MaxAttempts, Window } = service.spec.TaskTemplate.RestartPolicy ?? {}
    const staysDown = (own: ServiceOutcome): boolean => !isWhole(own) && own.returned !== true
    // Programs often exit when their database is down, but well-known servers retry.
    const isNeeded = (name = ""): boolean =>
      !known.ports && !known.role && stack.some((one) => one.name === name && (one.known.state ?? "none") !== "none")
    const certain =
      seenIn(subject, ["node lost", "node drained", "network cut", "power cut"], staysDown) ??
      seenIn(
        subject,
        ["dependency lost", "crash"],
        (own, { gone }) => staysDown(own) && (!Window || isNeeded(gone?.service)),
      )
    const seen = certain ?? seenIn(subject, ["dependency lost", "crash"], staysDown)
    const key = as === "compose" ? "restart" : "deploy.restart_policy"
    const attempts = `max_attempts allows ${counted(MaxAttempts ?? 0, "restart")}, whatever the cause`
    // Even if no scenario has used up `max_attempts`, it runs out one day unless there is a `window`.
    if (seen === undefined)
      return MaxAttempts && !Window && service.mode !== "job" && !(as === "compose" && restarts === "any")
        ? { level: "note", key, facts: { when: "it has used up its restart attempts", reason: attempts } }
        : undefined
    const { title, node, kind, gone } = seen.scenario
    const isLoop = kind === "crash" || gone !== undefined
    const ofNode = kind === "network cut" ? "its node is cut off for a minute" : title.replace(node ?? /^$/, "its node")
    const facts =
      as === "compose"
        ? { when: "it crashes or the host reboots", reason: "it has no restart policy" }
        : {
            when: kind === "crash" ? "it crashes repeatedly" : ofNode,
            reason: isLoop ? attempts : seen.worst.reason,
            ...(gone && { ifItEnds: true }),
          }
    const edits = [
      ...(restarts === "none" ? [restartAlways(subject)] : []),
      ...(MaxAttempts ? [edit(service, "deploy.restart_policy.max_attempts", 0)] : []),
    ]
    // A name such as "frontend" proves nothing: that service may only copy its files into a volume.
    const runsAllTheTime = service.isServer || restarts === "any" || loopsForever(service.container)
    const onlyIf = runsAllTheTime ? [] : ["it is meant to run all the time"]
    const found = { key, outcomes: seen.outcomes, facts }
    return certain && !(isLoop && service.mayBeJob)
      ? { ...found, level: "problem", proposal: { edits, onlyIf } }
      : { ...found, level: "note", isDoubtful: true }
  },
  harm: loss,
  words: ({ facts: { when, reason, ifItEnds } }, group) => ({
    text: `${group.length > 1 ? `each of ${namesOf(group)}` : namesOf(group)} stays down ${ifItEnds ? "if it crashes while" : "when"} ${when}`,
    detail: reason,
  }),
}
