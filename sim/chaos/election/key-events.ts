// The few events of a run that broke its check.
import type { Millis } from "../../../core/instant.ts"
import { offset } from "../property/target.ts"
import type { Failure } from "../suite.ts"
import { withoutHeaders, withoutMiddle } from "./news.ts"
import type { Phase } from "./observer.ts"
import type { ElectionOutcome } from "./run.ts"
import { type Received, votesFor, type Win } from "./votes.ts"

type History = Pick<ElectionOutcome, "wins" | "phases">
/** An event in a report. Within one millisecond, those of an earlier boot come first. */
type Event = readonly [at_ms: Millis, what: string, pid?: number | undefined]

const message_max = 160

const inOrder = (events: ReadonlyArray<Event>): ReadonlyArray<string> =>
  events
    .toSorted(([a, , pidA = 0], [b, , pidB = 0]) => a - b || pidA - pidB)
    .map(([at_ms, what]) => `${offset(at_ms)} ${what}`)

const winEvent = ({ at_ms, leader, term, pid }: Win): Event => [at_ms, `${leader} leads in term ${term}`, pid]

function campaignEvents(win: Win): ReadonlyArray<Event> {
  const { leader, term, candidacy_ms } = win
  const votes = votesFor(win)
  const events: Array<Event> =
    candidacy_ms === undefined ? [] : [[candidacy_ms, `${leader} enters term ${term}`, win.pid]]
  for (const [sender, { sentAt, json, pid }] of new Map(votes.map((vote) => [vote.from, vote]))) {
    const text = withoutMiddle(withoutHeaders(json), message_max)
    const copies = votes.filter(({ from }) => from === sender).length
    events.push([
      sentAt,
      `${sender} sends ${leader} ${text}${copies > 1 ? `, which arrives ${copies} times` : ""}`,
      pid,
    ])
  }
  return [...events, winEvent(win)]
}

const isOld = ({ sentAt }: Received, { candidacy_ms = 0 }: Win): boolean => sentAt < candidacy_ms

/** The votes behind a win, by node. A candidate votes for itself. */
function backersOf(win: Win): ReadonlyMap<string, Pick<Received, "pid" | "sentAt">> {
  const own = { from: win.leader, pid: win.pid, sentAt: win.candidacy_ms ?? win.at_ms }
  const votes = votesFor(win).filter((vote) => !isOld(vote, win))
  return new Map([...votes, own].filter(({ from }) => from !== "store").map((vote) => [vote.from, vote]))
}

/** Explains two wins of one term. Their majorities share a node, and that is where to look. */
function explainRivals(first: Win, second: Win, { phases }: History): ReadonlyArray<string> {
  const events = [first, second].flatMap(campaignEvents)
  const findings = [first, second].flatMap((win) => {
    const senders = new Set(votesFor(win).flatMap((vote) => (isOld(vote, win) ? [vote.from] : [])))
    return [...senders].map((id) => `${id} sent its message before ${win.leader} entered term ${win.term}.`)
  })
  for (const [id, one] of backersOf(first)) {
    const other = backersOf(second).get(id)
    if (other === undefined) continue

    const hasRestarted = one.pid !== other.pid
    const both = [first, second].map(({ leader }) => (leader === id ? "itself" : leader)).join(" and ")
    findings.push(`${id} backed both ${both}${hasRestarted ? ", and restarted in between" : ""}.`)
    const since = Math.min(one.sentAt, other.sentAt)
    const crash = phases.get(id)?.find(({ state, at_ms }) => state === "down" && at_ms >= since)
    if (hasRestarted && crash) events.push([crash.at_ms, `${id} goes down`, Math.min(one.pid ?? 0, other.pid ?? 0)])
  }
  return [...inOrder(events), ...findings]
}

function explainTerm(history: History): ReadonlyArray<string> {
  for (const second of history.wins) {
    const first = history.wins.find(({ term }) => term === second.term)
    if (first && first.leader !== second.leader) return explainRivals(first, second, history)
  }
  return []
}

function explainFencing(history: History): ReadonlyArray<string> {
  const last = history.wins.at(-1)
  const higher = history.wins.findLast(({ term = 0 }) => term > (last?.term ?? 0))
  const rivals = explainTerm(history)
  return rivals.length === 0 && last && higher ? inOrder([higher, last].map(winEvent)) : rivals
}

const entering = { leading: "leads", down: "goes down", frozen: "is frozen" }
const leaving = { leading: "no longer leads", down: "starts", frozen: "wakes up", running: "starts" }

/** The last changes of the nodes that are involved. */
function lastChanges(
  { phases }: History,
  count: number,
  isInvolved: (own: ReadonlyArray<Phase>) => boolean,
): ReadonlyArray<string> {
  const events = [...phases].flatMap(([id, own]) => {
    const changes = own.flatMap(({ at_ms, state }, i): Array<Event> => {
      if (state !== "running") return [[at_ms, `${id} ${entering[state]}`]]
      const before = own[i - 1]
      return before ? [[at_ms, `${id} ${leaving[before.state]}`]] : []
    })
    return isInvolved(own) ? changes.slice(-count) : []
  })
  return inOrder(events)
}

/** The events that led to a failure. Empty for an error or a user's own check, whose causes are not known here. */
export function keyEvents({ kind, at_ms }: Failure, history: History): ReadonlyArray<string> {
  switch (kind) {
    case "term":
      return explainTerm(history)
    case "fencing":
      return explainFencing(history)
    case "overlap":
      return lastChanges(history, 3, (own) => own.at(-1)?.state === "leading")
    case "stability":
      return lastChanges(history, 2, (own) => own.at(-2)?.state === "leading" && own.at(-1)?.at_ms === at_ms)
    case "recovery":
    case "failover":
    case "minority":
      return lastChanges(history, 2, (own) => own.slice(-2).some(({ state }) => state !== "running"))
    default:
      return []
  }
}
