import { variableOf } from "../../core/model/container-texts.ts"
import { remedies } from "../../sim/assumptions/remedies.ts"
import { healthcheckFor } from "../stack/healthcheck.ts"
import { hasOwnSettings } from "../stack/storage.ts"
import { edit, loss, namesOf, type Proposal, type Rule, type Subject, seenIn, verb } from "./rule.ts"
import { rollback } from "./updates.ts"

export const noHealthCheck: Rule<null> = {
  id: "no-health-check",
  severity: "hardening",
  advice: () => "no health check",
  page: {
    title: "A release that hangs is rolled out as if it worked",
    scenario:
      "Without a health check, a swarm replaces every task as long as the new ones run. This is a note if the image may have its own check.",
    remedy: `${remedies["no-health-check"]} Or set \`healthcheck: { disable: true }\`.`,
    example: "services: { app: { image: nginx:1.27, ports: [ 8080:80 ] } }",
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
  words: ({ isDoubtful }, group) => ({
    text: `${namesOf(group)} ${verb(group, "has", "have")} no health check${isDoubtful ? " in the file" : ""}, so a release that hangs is rolled out as if it worked`,
    ...(isDoubtful && { detail: "the image may have its own: if so, set healthcheck: true under images" }),
  }),
}

function checked(subject: Subject): Proposal | undefined {
  const { service } = subject
  const { container, spec, known, mode, replicas } = service
  const isInFile = (name: string): boolean =>
    variableOf(container, name) === undefined || subject.file.files.some(({ text }) => text.includes(name))
  const check = healthcheckFor(
    container,
    (spec.EndpointSpec?.Ports ?? []).flatMap(({ TargetPort }) => TargetPort ?? []),
    (name) =>
      !service.source.hasUnknownEnv &&
      !service.source.templates.some(({ path, text }) => `${path} ${text}`.includes(name)) &&
      isInFile(name),
  )
  // A task has no name in the swarm's DNS until it is healthy: members of a cluster would wait for each other.
  const isMember = (known.state ?? "none") !== "none" && (replicas > 1 || mode === "global")
  if (check === undefined || isMember) return undefined
  // The health check counts against the container's memory limit, and mongosh is a large program.
  const limit = spec.TaskTemplate.Resources?.Limits?.MemoryBytes || Number.POSITIVE_INFINITY
  const isCramped = check.test.startsWith("mongosh") && limit < 2 ** 30
  const isSure = !isCramped && !hasOwnSettings(container) && known.state !== "replicated"
  return {
    edits: [...rollback(subject).edits, edit(service, "healthcheck", check)],
    caveat: isSure
      ? undefined
      : "try the command in a running container first: with your settings it may fail, which would kill a healthy server",
  }
}
