import { messageOf } from "../../nodes/protocol/said.ts"
import type { RaftOutput } from "../../raft/index.ts"
import { type GroupEvent, perform, ScriptedGroup } from "../../raft/testing/index.ts"
import type { InFlightMessage } from "../../raft/testing/scripted-network.ts"
import {
  type Client,
  holds,
  type LogEntry,
  labelOf,
  type Member,
  type Message,
  type Picture,
} from "../stage/picture.ts"
import { lastWrite, leaderIn, nameOf, pictureOf } from "./group-picture.ts"

/** One thing that happens, and the picture after it. */
export interface Frame {
  readonly message?: Message
  /** Time passes until a timer ends. */
  readonly isWaiting?: boolean
  readonly picture: Picture
}

/** What a step shows besides the members, by their names. */
interface Shown {
  /** Its nextIndex. */
  readonly followed?: string | undefined
  /** A client stands there, although it asks nothing. */
  readonly visited?: string | undefined
}

/** Runs commands on real Raft members, and takes a picture after each message and each timer. */
export class Recorder {
  readonly #group = new ScriptedGroup()
  /** By the member that was asked. `entry`: what a write waits for. */
  readonly #clients = new Map<string, Client & { readonly entry?: LogEntry }>()
  /** A disk's commit index lags. A member that is down keeps the one that it had, or its entries would seem to be in doubt again. */
  readonly #commits = new Map<string, number>()
  #frames: Frame[] = []
  /** Sent into a cut by the step of Raft that is under way. */
  #lost: Message[] = []
  #followed: { readonly name: string; readonly nextIndexes: number[] } | undefined
  #last: Picture = { members: [], quorums: [] }

  constructor() {
    this.#group.observe = (event) => this.#see(event)
    const call = this.#group.call.bind(this.#group)
    this.#group.call = (member, process, make) => {
      const result = call(member, process, make)
      if (!result.accepted) this.#answer(nameOf(member.id), "refused")
      return result
    }
  }

  get picture(): Picture {
    return this.#last
  }

  /** The frames of some commands; none of what is done `quietly`. Throws what a command refuses. */
  record(commands: ReadonlyArray<ReadonlyArray<string>>, { followed, visited }: Shown = {}): ReadonlyArray<Frame> {
    this.#frames = []
    if (followed !== this.#followed?.name) this.#followed = followed ? { name: followed, nextIndexes: [] } : undefined
    for (const [name, { request, answer }] of this.#clients) if (answer || request === "") this.#clients.delete(name)
    if (visited) this.#clients.set(visited, { request: "" })
    for (const words of commands) {
      this.#follow()
      this.#ask(words)
      const wrong = perform(this.#group, words)
      if (wrong !== undefined) throw new Error(`${words.join(" ")}: ${wrong}`)
      this.#group.takeOutput()
      if (words[0] === "crash") this.#answer(nameOf(words[1] ?? ""), "no answer")
      if (words[0] === "quietly") this.#last = this.#picture()
      else this.#take()
    }
    return this.#frames
  }

  #ask([verb, id = "", request = ""]: ReadonlyArray<string>): void {
    const { lastIndex = 0, term = 0 } = this.#group.member(Number(id))?.process?.raft.status() ?? {}
    if (verb === "propose") this.#clients.set(nameOf(id), { request, entry: { index: lastIndex + 1, term } })
    if (verb === "read") this.#clients.set(nameOf(id), { request: `${request}?` })
  }

  #answer(name: string, answer: string): void {
    const client = this.#clients.get(name)
    if (client?.request && !client.answer) this.#clients.set(name, { request: client.request, answer })
  }

  #see(event: GroupEvent): void {
    if (event.type === "output") this.#seeOutput(event.id, event.output)
    else if (this.#group.silent) return
    else if (event.type === "cut")
      this.#lost.push({ ...messageOf(nameOf(event.from), nameOf(event.to), event.message), isLost: true })
    else if (event.type === "delivered") {
      if (event.message.type === "append-reply" && !event.message.accepted) this.#follow()
      this.#take({ message: this.#received(event) })
    } else this.#take({ isWaiting: event.type === "timer-due" })
  }

  #seeOutput(id: number, output: RaftOutput): void {
    const name = nameOf(id)
    if (output.type === "read") this.#answer(name, lastWrite(this.#group.member(id)?.process?.machine.state ?? ""))
    if (output.type === "read-lost") this.#answer(name, "ask again")
    if (output.type !== "committed") return
    const { entry } = this.#clients.get(name) ?? {}
    const committed = output.entries.find(({ index }) => index === entry?.index)
    if (committed) this.#answer(name, committed.term === entry?.term ? "saved" : "not saved")
  }

  /** Notes the leader's nextIndex while it searches for the place where two logs agree. */
  #follow(): void {
    const { name, nextIndexes = [] } = this.#followed ?? {}
    const progress = leaderIn(this.#group)?.progress.find(({ id }) => nameOf(id) === name)
    if (progress?.state === "probe" && !nextIndexes.includes(progress.next)) nextIndexes.push(progress.next)
  }

  /** What a message has meant to its receiver. */
  #received(event: InFlightMessage): Message {
    const message = messageOf(nameOf(event.from), nameOf(event.to), event.message)
    const { term = 0, commit = 0 } = this.#last.members.find(({ name }) => name === message.to) ?? {}
    if (labelOf(message) === "ok" && message.term > term) return { ...message, isRefusal: true }
    const commits = (this.#group.member(event.to)?.process?.commit ?? 0) > commit
    return commits && message.type === "append" ? { ...message, type: "commit" } : message
  }

  /** Adds a frame, unless it would show nothing new. */
  #take({ message, isWaiting = false }: Omit<Frame, "picture"> = {}): void {
    const picture = this.#picture()
    const isChanged = JSON.stringify(picture) !== JSON.stringify(this.#last)
    const acknowledgesEntries = (this.#frames.at(-1)?.message?.entries?.length ?? 0) > 0
    const isRepeated = this.#frames.some((frame) => JSON.stringify(frame.message) === JSON.stringify(message))
    const isNews = message !== undefined && (acknowledgesEntries || (labelOf(message) !== "ok" && !isRepeated))
    // Timers that end without a visible effect are one stretch of waiting.
    if (isWaiting && this.#frames.at(-1)?.isWaiting && isChanged) this.#frames.pop()
    if (isNews || isChanged) this.#frames.push({ ...(message && { message }), isWaiting, picture })
    this.#last = picture
    for (const lost of this.#lost.splice(0)) {
      const isShown = this.#frames.some(
        ({ message: one }) => one?.isLost && one.from === lost.from && one.term === lost.term,
      )
      if (!isShown) this.#frames.push({ message: lost, picture })
    }
  }

  #picture(): Picture {
    const { members, quorums } = pictureOf(this.#group)
    const complete = (member: Member): Member => {
      const { name, role, commit } = member
      if (role !== "down") this.#commits.set(name, commit)
      const nextIndexes = this.#followed?.name === name ? [...this.#followed.nextIndexes] : undefined
      const client = this.#clients.get(name)
      const entry = member.log.find(({ index }) => index === nextIndexes?.at(-1))
      const isMatched = entry && members.some((one) => one.role === "leader" && holds(one, entry))
      return { ...member, commit: this.#commits.get(name) ?? commit, client, nextIndexes, isMatched }
    }
    return { members: members.map(complete), quorums }
  }
}
