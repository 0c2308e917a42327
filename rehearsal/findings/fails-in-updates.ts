import type { Millis } from "../../core/instant.ts"
import { remedies } from "../../sim/assumptions/remedies.ts"
import { type ServiceProfile, startsFirst } from "../stack/profile.ts"
import { type Draft, downtime, edit, namesWithTimes, noticed, type Rule, seenIn } from "./rule.ts"
import { mayOverlap, startFirst } from "./updates.ts"

export const failsInUpdates: Rule<{ readonly time_ms: Millis; readonly needsRoom: boolean; readonly isChosen?: true }> =
  {
    id: "fails-in-updates",
    severity: "short-outage",
    advice: ({ isChosen }) => (isChosen ? undefined : "brief downtime in updates"),
    page: {
      title: "Requests fail in every update",
      scenario:
        "The old task stops before the new one starts, or the new one gets requests before it responds. This is a note if two tasks must not overlap, or if the service is not user-facing.",
      remedy: remedies["fails-in-updates"],
      example: "services: { app: { image: nginx:1.27, ports: [ 8080:80 ] } }",
    },
    find(subject) {
      const { service } = subject
      const seen = seenIn(subject, ["update"], (own, { release }) => release === "good" && own.failed_ms >= noticed)
      if (seen === undefined || !service.isCalled) return undefined
      // A missing health check is a problem even without a proposal, since perhaps only the user can write one.
      const level = mayOverlap(service) && !service.hasHealthcheck ? "problem" : "note"
      const isChosen = service.spec.UpdateConfig?.Order === "stop-first" && !service.source.hasDefaultOrder
      const found = {
        key: "deploy.update_config",
        outcomes: seen.outcomes,
        facts: { time_ms: seen.worst.failed_ms, needsRoom: service.hasReservations, ...(isChosen && { isChosen }) },
      }
      if (!service.servesUsers) return { ...found, level: "note" }
      // If an old task keeps answering during the update, a health check in the image would prevent the failures.
      const { Parallelism = 0 } = service.spec.UpdateConfig ?? { Parallelism: 1 }
      const isOneLeft =
        startsFirst(service) || (Parallelism > 0 && (service.mode === "global" || Parallelism < service.replicas))
      return service.mayHaveHealthcheck && isOneLeft
        ? { ...found, level: "note", isDoubtful: true }
        : { ...found, level, proposal: startFirst(subject) ?? oneByOne(service) }
    },
    harm: downtime,
    groupBy: ({ isChosen }) => `${isChosen}`,
    words: ({ level, isDoubtful, facts }, group) => ({
      text: `requests to ${namesWithTimes(group)} fail in every update${isDoubtful ? ", unless the image has a health check" : ""}`,
      ...(facts.isChosen && !isDoubtful && { detail: "the file asks for order: stop-first" }),
      ...(level === "problem" &&
        group.some(({ proposal }) => proposal === undefined) && {
          detail: `with a health check and order: start-first, old tasks stay until new ones respond${group.some(({ facts }) => facts.needsRoom) ? "; first free the capacity for one more task" : ""}`,
        }),
    }),
  }

function oneByOne(service: ServiceProfile): Draft | undefined {
  const { Parallelism = 0 } = service.spec.UpdateConfig ?? { Parallelism: 1 }
  if (service.replicas < 2 || Parallelism === 1) return undefined
  return {
    edits: [edit(service, "deploy.update_config.parallelism", 1)],
    onlyIf: ["two releases may run side by side"],
  }
}
