import { counted, joined } from "../../../core/counted.ts"
import { humanSize } from "../../../core/go/units.ts"
import type { Millis } from "../../../core/instant.ts"
import { checkTimeoutLabel } from "../../../core/model/check.ts"
import { quotedShellWord } from "../../../core/shell-word.ts"
import { shapeOf } from "../../../nodes/diagnosis/line-shapes.ts"
import { type Severity, severities } from "../../../rehearsal/findings/rule.ts"
import { asText, type Item, type Played, type ReportDocument } from "../../../rehearsal/report/document.ts"
import { duration } from "../../../rehearsal/words.ts"
import type { Evidence } from "./evidence.ts"
import type { Unsaved } from "./file-survey.ts"
import type { Recall } from "./memory.ts"
import { startTitle } from "./scenarios.ts"
import type { Outage } from "./timeline.ts"

export interface RealOutcome extends Outage {
  readonly title: string
  /** The services that ran on the scenario's node. */
  readonly services: ReadonlyArray<string>
  readonly lasted_ms: Millis
  readonly note?: string
  /** Why the scenario was not run. */
  readonly skipped?: string
  /** How the scenario has failed. `hasRecovered` means that the project works, and only its data is wrong. */
  readonly failure?: Evidence & { readonly reason: string; readonly hasRecovered?: true }
  /** What the checks report about their data. Absent if they have found all that they wrote. */
  readonly data?: Recall
  /** What had to be restarted after the failure. */
  readonly repairedBy?: string
  /** The services and checks that no restart has repaired after the failure, if the rest of the project works. */
  readonly stuck?: ReadonlyArray<string>
  /** The services and checks that were stuck when the scenario began. */
  readonly without?: ReadonlyArray<string>
}

export const isDown = ({ failure }: RealOutcome): boolean => failure !== undefined && !failure.hasRecovered

export interface RealReport extends Played {
  /** The short form of the report, for when the whole does not fit on the terminal. */
  readonly essentials: ReportDocument
}

interface Rehearsed {
  readonly name: string
  readonly assumed: ReadonlyArray<string>
  readonly isClosed: boolean
  readonly took_ms: Millis
  readonly unsaved?: ReadonlyArray<Unsaved>
  /** The services whose files could not be read. */
  readonly unread?: ReadonlyArray<string>
  readonly waits_ms?: Readonly<Record<string, Millis>>
  /** Whether an outage that ends counts as a problem too. */
  readonly countsOutages?: boolean
  readonly isInterrupted?: boolean
}

export function summaryOf({ failure, data, failed_ms, unchecked_ms }: RealOutcome): string {
  const parts = [
    ...(failed_ms > 0 ? [`failed for ${duration(failed_ms)}`] : []),
    ...(unchecked_ms > 0 ? [`could not run for ${duration(unchecked_ms)}`] : []),
  ]
  const checks = `the checks ${parts.join(", and ") || "always passed"}`
  if (failure === undefined) return checks
  if (failure.hasRecovered) return data?.state === "lost" ? "data was lost" : "a check cannot write and verify its data"
  return parts.length === 0 ? "it did not work" : `the project did not recover, and ${checks}`
}

/** The first lines about a failed scenario: the cause, and whether a restart has repaired the project. */
function gistOf({ failure, data, repairedBy, stuck = [], without = [] }: RealOutcome): ReadonlyArray<string> {
  if (failure === undefined) return []
  const cause = failure.cause ?? failure.diagnosis[0] ?? failure.reason.replace(/\n.*/s, "")
  const lines = [cause]
  if (repairedBy) lines.push(`It worked again after a restart of ${repairedBy}`)
  if (stuck.length > 0) lines.push(`No restart repaired ${joined(stuck, "and")}, but the rest of the project worked`)
  if (data?.state === "lost" && !failure.hasRecovered) lines.push(`By then, data was lost: ${data.reason}`)
  // A failure that a restart has repaired was not caused by the stuck services.
  const suspects = data?.state === "lost" ? [...without, ...stuck] : repairedBy ? [] : without
  if (suspects.length > 0) lines.push(`A possible cause is that ${joined(suspects, "and")} did not work at the time`)
  return lines
}

function detailsOf(outcome: RealOutcome): ReadonlyArray<string> {
  const { note, failure, data } = outcome
  const { reason = "", diagnosis = [], logs = {} } = failure ?? {}
  const quote = (title: string, lines: ReadonlyArray<string>): ReadonlyArray<string> => [
    title,
    ...lines.map((line) => `  | ${line}`),
  ]
  const logLines = [
    ...(data?.output ? quote("output of the run that failed:", data.output) : []),
    ...Object.entries(logs).flatMap(([name, lines]) => quote(`log of ${name}:`, lines)),
  ]
  const gist = gistOf(outcome)
  const rest = [note ?? "", ...reason.split("\n"), ...diagnosis, ...logLines]
  return [...gist, ...rest.filter((line) => line !== "" && !gist.includes(line))]
}

function severityOf({ title, failure, data }: RealOutcome): Severity {
  if (failure === undefined) return "short-outage"
  if (title === startTitle) return "cannot-work"
  return data?.state === "lost" ? "loses-data" : "stays-down"
}

function itemOf(outcome: RealOutcome, verdict: Item["verdict"]): Item {
  const { title, services } = outcome
  const where = services.length > 0 ? ` (with ${joined(services, "and")})` : ""
  return {
    verdict,
    severity: severityOf(outcome),
    subject: title,
    text: `${title}${where}: ${summaryOf(outcome)}`,
    details: detailsOf(outcome),
  }
}

/** One item for all scenarios that have failed in the same way. */
function mergeRepeats(failed: ReadonlyArray<RealOutcome>): ReadonlyArray<Item> {
  const keyOf = (outcome: RealOutcome): string =>
    `${severityOf(outcome)} ${shapeOf(gistOf(outcome)[0] ?? "")} ${outcome.failure?.blamed}`
  return failed.flatMap((outcome, index) => {
    const isAlike = (other: RealOutcome): boolean => keyOf(other) === keyOf(outcome)
    if (failed.findIndex(isAlike) < index) return []
    const repeats = failed
      .slice(index + 1)
      .filter(isAlike)
      .map(({ title }) => title)
    const also = repeats.length > 0 ? [`Also when ${repeats.join("; ")}`] : []
    return { ...itemOf(outcome, "problem"), details: [...gistOf(outcome), ...also] }
  })
}

function noteOf({ service, folder, files, size_bytes, example, database, isShared }: Unsaved): Item {
  const what = database ? `its ${database} database` : counted(files, "file")
  const volume = `${service}${folder}`.replace(/[^\w.]+/g, "-")
  const mount = JSON.stringify(`${volume}:${folder}`.split("$").join("$$"))
  const advice = isShared
    ? `To keep ${example}, move it into a volume. One at ${folder} would hide the image's files`
    : `To keep ${database || files === 1 ? "it" : "them"}, add "volumes: [${mount.replace(/^"([\w./:-]+)"$/, "$1")}]" to ${service}, and declare that volume`
  return {
    verdict: "note",
    severity: "loses-data",
    subject: `${service} ${folder}`,
    text: `a restart of ${service} loses ${what} in ${folder} (${humanSize(size_bytes, 3)})`,
    details: [advice],
  }
}

/** A sentence for each reason, with the scenarios that have it. */
function listByReason(
  outcomes: ReadonlyArray<RealOutcome>,
  what: string,
  reasonOf: (outcome: RealOutcome) => string | undefined,
): ReadonlyArray<string> {
  return [...new Set(outcomes.flatMap((outcome) => reasonOf(outcome) ?? []))].map((reason) => {
    const titles = outcomes.flatMap((outcome) => (reasonOf(outcome) === reason ? outcome.title : []))
    return `${what}, because ${reason}: ${titles.join("; ")}.`
  })
}

export function reportOf(outcomes: ReadonlyArray<RealOutcome>, rehearsed: Rehearsed): RealReport {
  const {
    name,
    assumed,
    isClosed,
    took_ms,
    unsaved = [],
    unread = [],
    waits_ms = {},
    countsOutages = false,
  } = rehearsed
  const rankOf = (outcome: RealOutcome): number => severities.indexOf(severityOf(outcome))
  const played = outcomes.filter(({ skipped }) => skipped === undefined)
  const failed = played
    .filter(({ failure, failed_ms }) => failure || (countsOutages && failed_ms > 0))
    .sort((a, b) => rankOf(a) - rankOf(b))
  const passed = played.filter((outcome) => !failed.includes(outcome))
  const merged = mergeRepeats(failed)
  const notes = unsaved.map(noteOf)

  const gaps = [
    ...listByReason(outcomes, "Not run", ({ skipped }) => skipped),
    ...listByReason(outcomes, "Data not verified", ({ data }) => (data?.state === "unknown" ? data.reason : undefined)),
    ...listByReason(
      outcomes,
      "Run with a part of the project",
      ({ without }) => without && `${joined(without, "and")} did not work again`,
    ),
    ...(unread.length > 0 ? [`The files of ${joined(unread, "and")} could not be read.`] : []),
  ]
  const sections = [...gaps]
  const first = failed.find(isDown)
  if (first?.title === startTitle && isClosed)
    sections.push("The tasks could reach nothing outside the cluster. If they need to, pass --allow-network.")
  else if (first)
    sections.push(
      `To repeat one scenario, add --only ${quotedShellWord(first.title)}. To wait longer, give the check a label such as ${checkTimeoutLabel}: 10m.`,
    )
  if (assumed.length > 0) sections.push(`Assumed: ${assumed.join("; ")}.`)
  sections.push("Not looked at: power cuts. A killed container loses no unflushed write.")

  const problems = failed.length === 0 ? "no problems" : counted(failed.length, "problem")
  const unverified = played.filter(({ data }) => data?.state === "unknown").length
  const headline = [
    `${name}: ${problems} in ${counted(played.length, "scenario")} with its real programs on 3 nodes`,
    ...(unverified > 0 ? [`data not verified after ${counted(unverified, "scenario")}`] : []),
    ...(rehearsed.isInterrupted ? ["interrupted"] : []),
  ]
  const document: ReportDocument = {
    name,
    headline: headline.join("; "),
    items: [
      ...failed.map((outcome) => itemOf(outcome, "problem")),
      ...notes,
      ...passed.map((outcome) => itemOf(outcome, "passed")),
    ],
    sections: sections.map((text) => ({ text })),
    cases: outcomes.map((outcome) => ({
      name: outcome.title,
      seconds: outcome.lasted_ms / 1_000,
      failure: failed.includes(outcome) ? detailsOf(outcome).join("\n") || summaryOf(outcome) : undefined,
      skipped: outcome.skipped,
    })),
  }
  const json = {
    target: "real",
    scenarios: played.length,
    outcomes,
    assumed,
    unsaved,
    unread,
    waits_ms,
    ...(rehearsed.isInterrupted && { interrupted: true }),
  }
  const essentials = { ...document, items: [...merged, ...notes], sections: gaps.map((text) => ({ text })) }
  return { document, essentials, json, text: asText(document, duration(took_ms)) }
}
