import type { Millis } from "../../../core/instant.ts"
import { foldRepeats } from "../fold-repeats.ts"
import { offset } from "../property/target.ts"
import type { Failure } from "../suite.ts"
import { keyEvents } from "./key-events.ts"
import { withoutHeaders, withoutMiddle } from "./news.ts"
import type { Phase } from "./observer.ts"
import { describePrinted } from "./printed.ts"
import type { ElectionOutcome } from "./run.ts"
import { describeStatus } from "./statuses.ts"
import { type ElectionSchedule, healthyLatency_ms } from "./steps.ts"
import { delayOf, type Exchange } from "./traffic.ts"

export const regressionHeading = "as a regression test:"

const columns = 60
const logLines_max = 40
const requests_max = 6
const command_max = 160

/** The marks of a node's bar. A column shows the first of these states that the node had in it. */
const marks = [
  ["leading", "#"],
  ["down", "x"],
  ["frozen", "~"],
] as const

const columnAt = (at_ms: Millis, end_ms: Millis): number => Math.floor((at_ms / Math.max(1, end_ms)) * (columns - 1))

function drawBar(phases: ReadonlyArray<Phase>, end_ms: Millis): string {
  const column = (at_ms: Millis): number => columnAt(at_ms, end_ms)
  const bar = Array.from({ length: columns }, () => ".")
  for (const [state, mark] of marks.toReversed()) {
    for (const [i, phase] of phases.entries()) {
      if (phase.state !== state) continue
      const from = column(phase.at_ms)
      const next = phases[i + 1]
      bar.fill(mark, from, next ? Math.max(from + 1, column(next.at_ms)) : columns)
    }
  }
  return bar.join("")
}

function shorten(log: ReadonlyArray<string>): ReadonlyArray<string> {
  if (log.length <= logLines_max + 1) return log
  const gap = `... ${log.length - logLines_max} more lines (trace: true shows all)`
  return [...log.slice(0, logLines_max / 2), gap, ...log.slice(-logLines_max / 2)]
}

/**
 * Chooses the stalled requests to show: for each node, the request that waited longest and its last two, if they
 * differ. The latest leaders have the first claim to the space.
 */
function chooseRequests({ stalled, elections }: ElectionOutcome, end_ms: Millis): ReadonlyArray<Exchange> {
  const senders = new Set([...elections.map(({ leader }) => leader).reverse(), ...stalled.map(({ from }) => from)])
  const chosen = [...senders].flatMap((id) => {
    const own = stalled.filter(({ from }) => from === id)
    const [longest] = own.toSorted((a, b) => delayOf(b, end_ms) - delayOf(a, end_ms))
    // A node's last request often just closes its connection, and the command before that matters.
    const others = new Map(own.slice(-2).map((exchange) => [exchange.describe(), exchange]))
    if (longest === undefined) return []
    others.delete(longest.describe())
    return [longest, ...others.values()]
  })
  const shown = new Set(chosen.slice(0, requests_max))
  return stalled.filter((exchange) => shown.has(exchange))
}

function drawRequest({ request, reply = request }: Exchange, end_ms: Millis): string {
  const from = columnAt(request.sentAt, end_ms)
  const to = columnAt(reply.readAt ?? end_ms, end_ms)
  return `${" ".repeat(from)}${"-".repeat(to - from)}${reply.readAt === undefined ? "?" : ">"}`
}

function describeTimes({ request, reply }: Exchange): string {
  const sent = `sent ${offset(request.sentAt)}`
  if (request.readAt === undefined) return `${sent}, never received`
  const received = `${sent}, received ${offset(request.readAt)}`
  if (reply === undefined) return received
  const answered = reply.sentAt > request.readAt ? `${received}, answered ${offset(reply.sentAt)}` : received
  return `${answered}, reply ${reply.readAt === undefined ? "never read" : `read ${offset(reply.readAt)}`}`
}

function listRequests(shown: ReadonlyArray<Exchange>, total: number): ReadonlyArray<string> {
  if (shown.length === 0) return []
  const lines = shown.flatMap((exchange, i) => {
    const command = withoutHeaders(exchange.describe()).replace(/[\s\p{Cc}]+/gu, " ")
    const short = withoutMiddle(command, command_max)
    return [`  [${i + 1}] ${exchange.from} > ${exchange.to}: ${short}`, `      ${describeTimes(exchange)}`]
  })
  const more = total > shown.length ? [`  ... and ${total - shown.length} more (trace: true shows all)`] : []
  return ["requests that stalled or were lost:", ...lines, ...more, ""]
}

const livenessChecks = ["recovery", "failover", "minority", "stability"]

const section = (heading: string, lines: ReadonlyArray<string>): ReadonlyArray<string> =>
  lines.length === 0 ? [] : [`${heading}:`, ...lines.map((line) => `  ${line}`), ""]

/**
 * Lists each node's status. If a liveness check has failed, its last messages follow, since the log alone does not show
 * why no node leads.
 */
function listNodes({ kind }: Failure, { nodes }: ElectionOutcome, isTraced: boolean): ReadonlyArray<string> {
  const hasMessages = livenessChecks.includes(kind)
  const statuses = nodes.flatMap(({ status }) => status ?? [])
  const lines = nodes.flatMap(({ id, state, status, sent, got }) => {
    if (state === "down") return [`${id} is down`]
    const belief = status ? describeStatus(status, statuses, isTraced) : "start() has not returned"
    const messages = hasMessages ? [...sent.describe("sent"), ...got.describe("got")] : []
    return [`${id} is ${state}: ${belief}`, ...messages.map((line) => `    ${line}`)]
  })
  return section(`the nodes at the end${hasMessages ? ", and their last messages" : ""}`, lines)
}

/** Hints at causes that no step shows. */
function listHints(
  { kind }: Failure,
  { hasHadFault, wins }: ElectionOutcome,
  { latency_ms }: ElectionSchedule,
): ReadonlyArray<string> {
  const hints: Array<string> = []
  if (latency_ms > healthyLatency_ms) {
    hints.push(`Links are slow throughout this schedule: a message takes up to ${latency_ms} ms (latency_ms).`, "")
  }
  if (kind === "overlap" && !hasHadFault) {
    hints.push(
      "No fault came before this overlap. All nodes run in one process, so a module's variables are shared between them.",
      "If one holds an ID, a client or the lock's state, create that in start.",
      "",
    )
  }
  if (kind === "fencing" && wins.at(-1)?.candidacy_ms === undefined) {
    hints.push(
      "If this token was granted in order, and the node only began to lead late, the check could not see that.",
      "Without a store, report the term of candidates too. With one, check the lease after the last request before leading.",
      "",
    )
  }
  return hints
}

/**
 * The report of a failure: what is wrong, the events that caused it, all that happened, who led when, the state at the
 * end, and the line that repeats it.
 */
export function explainElection(
  failure: Failure,
  outcome: ElectionOutcome,
  schedule: ElectionSchedule,
  heading: string,
  isTraced: boolean,
): string {
  const { log, phases, stalled } = outcome
  const requests = isTraced ? stalled : chooseRequests(outcome, failure.at_ms)
  const events = keyEvents(failure, outcome).map((line) => `  ${line}`)
  return [
    `${failure.kind}: ${failure.what}`,
    ...events,
    "",
    `${heading}:`,
    ...(isTraced ? log : shorten(foldRepeats(log))).map((line) => `  ${line}`),
    `  ${offset(failure.at_ms)} the check fails`,
    "",
    `who led until ${offset(failure.at_ms)} (# leads, x down, ~ frozen):`,
    ...[...phases].map(([id, own]) => `  ${id.padEnd(3)} ${drawBar(own, failure.at_ms)}`),
    ...requests.slice(0, requests_max).map((exchange, i) => `  [${i + 1}] ${drawRequest(exchange, failure.at_ms)}`),
    "",
    ...listRequests(requests, stalled.length),
    ...listNodes(failure, outcome, isTraced),
    ...section("the store at the end, and its last changes", outcome.storeKeys?.describe(isTraced) ?? []),
    ...section("what the nodes logged", describePrinted(outcome.printed, isTraced)),
    ...listHints(failure, outcome, schedule),
    regressionHeading,
    `  await assertElection(fc, election, { schedule: ${JSON.stringify(schedule)} })`,
  ].join("\n")
}
