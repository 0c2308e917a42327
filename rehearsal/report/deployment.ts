import { descope } from "../../compose/index.ts"
import { joined } from "../../core/counted.ts"
import { verdictOf } from "../finding.ts"
import { losesVolume } from "../findings/loses-volume.ts"
import { noticed } from "../findings/rule.ts"
import type { OpenedRehearsal } from "../open.ts"
import { isWhole, outcomeOf, type ServiceOutcome } from "../outcome.ts"
import type { Report } from "../rehearse.ts"
import { calledBy } from "../requests.ts"
import { type DescribedStack, profilesOf } from "../stack/profile.ts"
import { mountName } from "../stack/storage.ts"
import { duration } from "../words.ts"
import type { Section } from "./document.ts"

const namesIn = ({ specs }: DescribedStack): ReadonlyArray<string> =>
  specs.services.map(({ Name }) => descope(specs.namespace, Name))

/** What the deployment over the previous version does to each service. */
export function deploymentSections(
  { outcomes, findings }: Report,
  { stack, previous, loads }: Pick<OpenedRehearsal, "stack" | "previous" | "loads">,
): ReadonlyArray<Section> {
  const outcome = outcomes.find(({ scenario }) => scenario.kind === "deployment")
  if (outcome === undefined || previous === undefined) return []
  const before = profilesOf(previous)
  const effectsOf = (own: ServiceOutcome): ReadonlyArray<string> => {
    const { service, outage_ms, failed_ms, update, data } = own
    const callers = namesIn(stack).filter((name) => name !== service && calledBy(name, stack.calls).has(service))
    const isMoveReported = findings.some((finding) => finding.service === service && finding.id === losesVolume.id)
    const rate = loads.get(service)?.rate
    const failures = rate
      ? `about ${Math.round((rate * failed_ms) / 1_000)} requests fail`
      : `requests fail for ${duration(failed_ms)}`
    const uptime = outage_ms > 0 ? `is down for ${duration(outage_ms)}` : "stays up"

    return [
      isWhole(own) ? uptime : `ends with ${own.running} of ${own.desired} replicas`,
      ...(failed_ms >= noticed && (rate || outage_ms === 0) ? [failures] : []),
      ...(failed_ms >= noticed && callers.length > 0 ? [`which affects ${joined(callers, "and")}`] : []),
      ...(update && update !== "completed" ? [`the update's state is ${update}`] : []),
      ...(data && !isMoveReported ? [`and it may move to another node, without ${mountName(data.volume)}`] : []),
    ]
  }
  const lines = profilesOf(stack).flatMap(({ name, replicas }) => {
    const own = outcomeOf(outcome, name)
    const old = before.find((profile) => profile.name === name)
    const refusal = outcome.refusals?.find(({ services }) => services.includes(name))
    if (refusal) return `${name}: refused (${refusal.isChangedFile ? refusal.what : refusal.reason})`
    if (old === undefined) return `${name}: is created`
    const harms = findings.flatMap(({ id, service, inDeployment }) =>
      service === name && inDeployment ? `  ${inDeployment} [${id}]` : [],
    )
    // The simulated server starts even where the real one would not, so the findings decide whether it works.
    const fatal = findings.find(
      (finding) => finding.service === name && finding.severity === "cannot-work" && verdictOf(finding) === "problem",
    )
    if (own?.isReplaced && isWhole(own) && fatal) return `${name}: restarts, and then cannot work [${fatal.id}]`
    if (own?.isReplaced || own?.waiting) {
      const what = own.isReplaced ? "restarts" : "waits for a node"
      return [`${name}: ${what}, and ${effectsOf(own).join(", ")}`, ...harms]
    }
    return old.replicas === replicas ? [] : `${name}: is scaled from ${old.replicas} to ${replicas}`
  })
  const flag = stack.project ? "--remove-orphans" : "--prune"
  const removed = namesIn(previous).filter((name) => !namesIn(stack).includes(name))
  const all = [
    ...lines,
    ...(outcome.undone ? [`The whole release is then rolled back (${outcome.undone})`] : []),
    ...removed.map((name) => `${name}: is no longer in the file, and keeps running unless you pass ${flag}`),
  ]
  return all.length === 0
    ? [{ text: "This deployment restarts no service." }]
    : [{ text: "This deployment (services that are not listed keep running):", code: { language: "text", lines: all } }]
}

/** The order in which a project starts. */
export function timelineSections({ outcomes: [started] }: Report): ReadonlyArray<Section> {
  const { timeline = [] } = started ?? {}
  const width = Math.max(0, ...timeline.map(({ service }) => service.length))
  const lines = timeline.map(
    ({ at, service, what, after }) =>
      `${`+${(at / 1000).toFixed(1)}s`.padStart(7)}  ${service.padEnd(width)}  ${what}${after ? `, after ${after}` : ""}`,
  )
  return lines.length === 0 ? [] : [{ text: "Start order:", code: { language: "text", lines } }]
}
