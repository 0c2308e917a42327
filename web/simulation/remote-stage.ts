import type { ClusterStatus, ManagerView, SaidView } from "../../nodes/protocol/status.ts"
import { lastSaid, type Message, noTraffic, type Traffic } from "../stage/picture.ts"
import { LastSeen } from "./last-seen.ts"
import { type Scene, sceneOf } from "./scene.ts"

/** How often a cluster elsewhere is asked, and how long a message flies. */
export const poll_ms = 500
/** An arc stays for so many answers. */
const restPolls = 6
/** The messages of an election fly after it is over. More rounds than this would tell of the past. */
const rounds_max = 6

const isVote = ({ type }: Message): boolean => /vote|timeout-now/.test(type)

const raftNames: Readonly<Record<string, string>> = {
  "pre-vote": "pre-vote",
  "pre-vote-reply": "granted",
  vote: "vote request",
  "vote-reply": "granted",
  append: "append",
  "timeout-now": "transfer",
  "read-index": "read index",
  "read-index-reply": "read index",
}

/** An operator reads Raft's own terms, not those of the lessons. */
function withRaftName(message: SaidView): SaidView & Message {
  const label = raftNames[message.type]
  return label === undefined ? message : { ...message, label }
}

/** What flies together: an election's messages kind by kind, then the last that the logs had to say on each arc. */
function roundsOf(messages: ReadonlyArray<SaidView>): ReadonlyArray<Traffic["flying"]> {
  const votes = messages.filter(isVote)
  const kinds = [...new Set(votes.map(({ type }) => type))]
  const rounds = [
    ...kinds.map((kind) => votes.filter(({ type }) => type === kind)),
    messages.filter((one) => !isVote(one)),
  ]
  return rounds.filter(({ length }) => length > 0).map(lastSaid)
}

/**
 * What a real manager knows of the others. A leader knows how much of its log each has confirmed. A follower knows that its leader has
 * all that is committed, and all that it has sent.
 */
function inferred(managers: ReadonlyArray<ManagerView>): ReadonlyArray<ManagerView> {
  const own = managers.find(({ partial }) => !partial)
  if (own === undefined) return managers
  const { log = [], term, commit } = own
  const leadersLast = log.at(-1)?.term === term ? own.lastIndex : commit
  return managers.map((other) => {
    if (!other.partial || !other.running || (own.role !== "leader" && other.role !== "leader")) return other
    const lastIndex = other.role === "leader" ? leadersLast : other.lastIndex
    if (lastIndex === 0) return other
    return {
      ...other,
      term,
      lastIndex,
      commit: Math.min(commit, lastIndex),
      log: log.filter(({ index }) => index <= lastIndex),
    }
  })
}

/** No arc crosses a gap that has opened since, or ends at one that has closed. */
function isPossible({ from, to, isLost = false }: Message, managers: ReadonlyArray<ManagerView>): boolean {
  const [sender, receiver] = [from, to].map((name) => managers.find((one) => one.name === name))
  return sender !== undefined && receiver !== undefined && (sender.cutFrom ?? []).includes(to) === isLost
}

/** Makes scenes of the answers of a cluster elsewhere, with the messages that it tells of. */
export class RemoteStage {
  readonly #lastSeen = new LastSeen()
  /** What is on the stage, with the number of the answer after which it flew. */
  #shown: ReadonlyArray<readonly [Message, number]> = []
  #rounds: Array<Traffic["flying"]> = []
  /** Of the last message that was taken. */
  #number: number | undefined
  #polls = 0

  next(status: ClusterStatus): Scene {
    const managers = this.#lastSeen.complete(inferred(status.managers))
    // A manager that is cut off asks for ever whether it would be elected.
    const news = this.#newsIn(status.said ?? [])
      .filter(({ type, isLost }) => !(isLost && type === "pre-vote"))
      .map((message) => (status.simulation ? message : withRaftName(message)))
    // Entries that have not flown yet give way to newer ones.
    const waiting = news.length > 0 ? this.#rounds.filter((round) => round.some(isVote)) : this.#rounds
    const [round = [], ...rounds] = [...waiting, ...roundsOf(news)].slice(-rounds_max)
    this.#rounds = rounds
    const flight = ++this.#polls
    const flying = round.filter((one) => isPossible(one, managers))
    const resting = this.#shown.filter(([one, at]) => flight - at <= restPolls && isPossible(one, managers))
    this.#shown = [...resting, ...flying.map((one) => [one, flight] as const)]
    const traffic =
      this.#shown.length > 0 ? { said: resting.map(([one]) => one), flying, flight, flight_ms: poll_ms } : noTraffic
    return { ...sceneOf(status), managers, traffic }
  }

  #newsIn(said: ReadonlyArray<SaidView>): ReadonlyArray<SaidView> {
    const last = said.at(-1)?.number ?? 0
    const taken = this.#number ?? last
    this.#number = last
    // A daemon that has started anew counts from the beginning.
    return said.filter(({ number }) => number > taken || last < taken)
  }
}
