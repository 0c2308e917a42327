import { joined } from "../../core/counted.ts"
import { isWhole } from "../outcome.ts"
import { loss, namesOf, type Rule, seenIn } from "./rule.ts"
import { rollback } from "./updates.ts"

export const badReleaseStays: Rule<{ readonly running: number; readonly desired: number }> = {
  id: "bad-release-stays",
  severity: "hardening",
  advice: () => "no rollback of a bad release",
  page: {
    title: "Nothing rolls back a bad release",
    scenario:
      "The service is updated to a release that exits, or on Docker Swarm to an image that does not exist. The update pauses, and the stopped tasks stay down.",
    remedy: "`failure_action: rollback`.",
    example: "services: { app: { image: nginx:1.27, ports: [ 8080:80 ] } }",
  },
  find(subject) {
    const seen = seenIn(
      subject,
      ["update"],
      (own, { release }) =>
        (release === "exits" || release === "missing") && !isWhole(own) && own.update !== "rollback_started",
    )
    if (seen === undefined) return undefined
    const { running, desired } = seen.worst
    const found = { key: "deploy.update_config", outcomes: seen.outcomes, facts: { running, desired } }
    return subject.service.mayBeJob
      ? { ...found, level: "note", isDoubtful: true }
      : { ...found, level: "problem", proposal: rollback(subject) }
  },
  harm: loss,
  groupBy: () => "",
  words({ isDoubtful }, group) {
    const down = group.filter(({ facts }) => facts.running === 0)
    const short = group.flatMap(({ service, facts: { running, desired } }) =>
      running > 0 ? [`${service} with ${running} of ${desired} replicas`] : [],
    )
    const harms = [
      ...(down.length > 0 ? [`takes ${namesOf(down)} down`] : []),
      ...(short.length > 0 ? [`leaves ${joined(short, "and")}`] : []),
    ]
    return {
      text: `a bad release ${harms.join(", and ")}: nothing rolls it back`,
      ...(isDoubtful && { detail: "failure_action: rollback helps, unless the service is meant to exit" }),
    }
  },
}
