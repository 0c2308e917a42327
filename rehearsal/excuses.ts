// Excuses a problem, so that it does not fail the rehearsal, if the user has accepted it or the baseline has it too.
import { seconds } from "../core/instant.ts"
import type { Acceptance } from "./file/settings.ts"
import type { Finding } from "./finding.ts"
import { ruleOf } from "./findings/all.ts"
import { staleAcceptance } from "./findings/stale-acceptance.ts"

/**
 * Marks the accepted findings, and adds a problem for each acceptance that has expired or no longer matches a finding.
 * One for a finding about a deployment may stay unmatched. `today` is a date such as 2027-01-31.
 */
export function withAcceptances(
  findings: ReadonlyArray<Finding>,
  acceptances: ReadonlyArray<Acceptance>,
  today: string,
): ReadonlyArray<Finding> {
  const covers = ({ finding, service }: Acceptance, one: Finding): boolean =>
    one.id === finding && one.service === service
  const isOver = ({ until = today }: Acceptance): boolean => until < today
  const marked = findings.map((one) => {
    const acceptance = acceptances.find((entry) => covers(entry, one) && !isOver(entry))
    return acceptance ? { ...one, accepted: acceptance.reason, proposal: undefined } : one
  })
  const ended = acceptances.flatMap((entry): ReadonlyArray<Finding> => {
    const { finding, service, until, file, position } = entry
    const applies = findings.some((one) => covers(entry, one))
    // A finding about a deployment disappears once it is deployed, so its leftover acceptance does not fail the next
    // run.
    if (applies ? !isOver(entry) : ruleOf(finding).isOfChange) return []
    const facts = { finding, ...(applies && { until }) }
    return [
      {
        id: staleAcceptance.id,
        service,
        level: "problem",
        severity: staleAcceptance.severity,
        facts,
        file,
        position,
        path: [],
        outcomes: [],
        harm_ms: 0,
      },
    ]
  })
  return [...marked, ...ended]
}

/** The fields that a baseline needs of a finding. */
export interface EarlierFinding
  extends Pick<Finding, "id" | "service" | "level" | "harm_ms" | "accepted" | "condition"> {
  /**
   * The finding's proposal. If an earlier note has one, it counts as a problem, as it would once the proposal was
   * tested.
   */
  readonly proposal?: unknown
}

/**
 * Marks the problems that the baseline has too, unless they now do twice the harm or this deployment triggers them. A
 * doubtful finding becomes a problem if it is new to one of the baseline's `services`, because the change has removed
 * what ruled it out.
 */
export const withBaseline = (
  findings: ReadonlyArray<Finding>,
  baseline: ReadonlyArray<EarlierFinding>,
  services: ReadonlyArray<string> = [],
): ReadonlyArray<Finding> =>
  findings.map((one) => {
    const { noise_ms = seconds(5), isOfChange } = ruleOf(one.id)
    if (isOfChange || one.inDeployment !== undefined) return one
    const before = baseline.find(({ id, service }) => id === one.id && service === one.service)
    if (one.isDoubtful && before === undefined && services.includes(one.service)) return { ...one, level: "problem" }
    if (one.level !== "problem" || before === undefined || before.accepted !== undefined) return one
    if (before.level === "note" && (before.proposal === undefined || before.condition)) return one
    const isWorse = one.harm_ms >= 2 * before.harm_ms && one.harm_ms > before.harm_ms + noise_ms
    return isWorse ? one : { ...one, isKnown: true }
  })
