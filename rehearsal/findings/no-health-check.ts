import { healthcheckFor } from "../stack/healthcheck.ts"
import { hasOwnSettings } from "../stack/storage.ts"
import { edit, loss, namesOf, type Proposal, type Rule, type Subject, seenIn } from "./rule.ts"
import { rollback } from "./updates.ts"

export const noHealthCheck: Rule<null> = {
  id: "no-health-check",
  page: {
    title: "A release that answers nobody is taken for a good one",
    scenario:
      "The service is updated to a release that runs and does not answer. Without a health check, running is all that the swarm asks for, and it replaces every task. Where nobody tells whether the image has a check of its own, this is a note.",
    remedy:
      "Write a health check with a command that the image has: a missing command ends a healthy server. One is proposed only for versions of well-known images that have it. `healthcheck: { disable: true }` says that there can be none.",
    example: `
services:
  app:
    image: nginx:1.27
    ports: ["8080:80"]`,
    atHome: ["docker service update --entrypoint 'sleep 1d' try_app   # converges", "curl http://127.0.0.1:8080/"],
  },
  find(subject) {
    const seen = seenIn(subject, ["update"], (own, { release }) => release === "hangs" && own.fewest < own.desired)
    if (seen === undefined || subject.service.hasHealthcheck) return undefined
    const found = { key: "healthcheck", outcomes: seen.outcomes, facts: null }
    return subject.service.mayHaveHealthcheck
      ? { ...found, level: "note", isDoubtful: true }
      : { ...found, level: "problem", proposal: checked(subject) }
  },
  harm: loss,
  groupBy: () => "",
  words({ isDoubtful }, group) {
    if (isDoubtful)
      return {
        text: `a release of ${namesOf(group)} that answers nobody is taken for a good one, unless its image has a health check`,
        detail: "the file has none, and no registry has told; under images, healthcheck: true or false says how it is",
      }
    const unknown = group.filter(({ proposal }) => proposal === undefined)
    return {
      text: `a release of ${namesOf(group)} that answers nobody is taken for a good one: ${group.length > 1 ? "they have" : "it has"} no health check`,
      ...(unknown.length > 0 && {
        detail: `for ${namesOf(unknown)}, write one that fits the image, or healthcheck: { disable: true } if there can be none`,
      }),
    }
  },
}

function checked(subject: Subject): Proposal | undefined {
  const { service } = subject
  const { container, spec, known, mode, replicas } = service
  const check = healthcheckFor(
    container,
    (spec.EndpointSpec?.Ports ?? []).flatMap(({ TargetPort }) => TargetPort ?? []),
  )
  // A task has no name in the swarm's DNS until it is healthy: members of a cluster would wait for each other.
  const isMember = (known.state ?? "none") !== "none" && (replicas > 1 || mode === "global")
  if (check === undefined || isMember) return undefined
  // The command runs within the server's limit, and mongosh is a large program.
  const limit = spec.TaskTemplate.Resources?.Limits?.MemoryBytes || Number.POSITIVE_INFINITY
  const isCramped = check.test.startsWith("mongosh") && limit < 2 ** 30
  const isSure = !isCramped && !hasOwnSettings(container) && known.state !== "replicated"
  return {
    edits: [...rollback(subject).edits, edit(service, "healthcheck", check)],
    caveat: isSure
      ? undefined
      : "try the command in a running container first: with your settings it may fail, and end a healthy server",
  }
}
