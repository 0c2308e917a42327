import {
  type Entry,
  InvariantViolation,
  type MemberId,
  none,
  Proposals,
  type RaftOutput,
  type ReadContext,
  type Snapshot,
} from "../../../raft/index.ts"
import type { Network } from "../../network/network.ts"
import type { SimulatedMember } from "../../raft/member.ts"
import type { Result } from "./history.ts"
import { type Command, decodeCommand, encodeCommand, Registers } from "./registers.ts"

/** A client's request. The answer has the same `id`. */
export interface Request {
  readonly id: number
  readonly command: Command
}

export type Answer = { readonly id: number } & (
  | { readonly outcome: "done"; readonly result: Result }
  /** The request has no effect. `leader`: the member to ask instead. */
  | { readonly outcome: "refused"; readonly leader: MemberId | typeof none }
)

export type ClientMessage =
  | { readonly type: "request"; readonly request: Request }
  | { readonly type: "answer"; readonly from: MemberId; readonly answer: Answer }

/** A request in progress, and its client. */
export interface Waiting {
  readonly client: string
  readonly request: Request
}

/** The registers of each snapshot. Simulated snapshots contain only a hash, which identifies the state. */
export class SnapshotStates {
  readonly #states = new Map<string, Registers>()

  put(snapshot: Snapshot, state: Registers): void {
    this.#states.set(nameOf(snapshot), state)
  }

  get(snapshot: Snapshot): Registers {
    const state = this.#states.get(nameOf(snapshot))
    if (state === undefined) throw new RangeError(`a snapshot that nobody took: ${nameOf(snapshot)}`)
    return state
  }
}

const nameOf = ({ index, data }: Snapshot): string => `${index} ${new TextDecoder().decode(data).trimEnd()}`

export interface ServerParts {
  readonly member: SimulatedMember
  readonly network: Network<ClientMessage>
  readonly snapshots: SnapshotStates
}

export const serverEndpoint = (id: MemberId): string => `server-${id}`

/**
 * The server beside a member: it replicates registers through the member's log, and answers clients. It follows its
 * member's outputs, starts and crashes.
 */
export class Server {
  readonly parts: ServerParts
  protected registers = new Registers()
  protected proposals = new Proposals<Waiting>()
  readonly #reads = new Map<ReadContext, Waiting>()
  /** Registers of snapshots that are not saved yet, by index. */
  readonly #taken = new Map<number, Registers>()
  #paused: Waiting[] | undefined
  #read = 0

  constructor(parts: ServerParts) {
    this.parts = parts
  }

  started(): void {
    const { member, network, snapshots } = this.parts
    const { snapshot } = member.disk
    this.registers = snapshot === undefined ? this.empty() : snapshots.get(snapshot).copy()
    this.proposals = new Proposals()
    this.#reads.clear()
    this.#taken.clear()
    this.#paused = undefined
    network.attach(serverEndpoint(member.id), (client, letter) => {
      if (letter.type === "request") this.receive({ client, request: letter.request })
    })
  }

  crashed(): void {
    this.parts.network.detach(serverEndpoint(this.parts.member.id))
  }

  /** Holds requests until resumed(). */
  paused(): void {
    if (this.parts.member.up) this.#paused ??= []
  }

  resumed(): void {
    const waiting = this.#paused ?? []
    this.#paused = undefined
    for (const each of waiting) this.receive(each)
  }

  /** Follows its member's outputs, before they are executed. */
  stepped(outputs: ReadonlyArray<RaftOutput>): void {
    for (const output of outputs) this.#follow(output)
  }

  protected empty(): Registers {
    return new Registers()
  }

  protected receive(waiting: Waiting): void {
    if (this.#paused !== undefined) this.#paused.push(waiting)
    else if (waiting.request.command.action.type === "read") this.read(waiting)
    else this.write(waiting)
  }

  protected read(waiting: Waiting): void {
    const { member } = this.parts
    const context = `${member.id}-${++this.#read}`
    this.#reads.set(context, waiting)
    if (member.read(context)) return
    this.#reads.delete(context)
    this.refuse(waiting)
  }

  protected write(waiting: Waiting): void {
    const { member } = this.parts
    const data = encodeCommand(waiting.request.command)
    const proposed = member.propose(data)
    if (proposed?.accepted === true) this.proposals.add(proposed, waiting)
    else this.refuse(waiting)
  }

  protected answerRead(waiting: Waiting): void {
    this.done(waiting, this.registers.get(waiting.request.command.key))
  }

  protected apply(entries: ReadonlyArray<Entry>): void {
    const results = new Map<number, Result>()
    for (const { index, kind, data } of entries) {
      const command = kind === "command" ? decodeCommand(data) : undefined
      if (command !== undefined) results.set(index, this.registers.apply(command))
    }
    this.settle(entries, results)
  }

  /** Answers the proposals that these entries decide. `results`: by index. */
  protected settle(entries: ReadonlyArray<Entry>, results: ReadonlyMap<number, Result>): void {
    for (const { context, index, term, outcome } of this.proposals.committed(entries)) {
      // The term is checked here, because a client would not notice if a new leader's empty entry had replaced its own.
      if (outcome === "committed" && entries[index - (entries[0]?.index ?? 0)]?.term !== term)
        throw new InvariantViolation("a proposal that was overwritten counts as committed", { index, term })
      const result = results.get(index)
      if (outcome === "committed" && result !== undefined) this.done(context, result)
      else this.refuse(context)
    }
  }

  protected takeSnapshot(): Registers {
    return this.registers.copy()
  }

  protected done({ client, request }: Waiting, result: Result): void {
    this.#answer(client, { id: request.id, outcome: "done", result })
  }

  protected refuse({ client, request }: Waiting): void {
    const leader = this.parts.member.status()?.leader ?? none
    this.#answer(client, { id: request.id, outcome: "refused", leader })
  }

  #answer(client: string, answer: Answer): void {
    const { network, member } = this.parts
    network.send(serverEndpoint(member.id), client, { type: "answer", from: member.id, answer })
  }

  #follow(output: RaftOutput): void {
    switch (output.type) {
      case "committed":
        this.apply(output.entries)
        break
      case "restore":
        this.#restore(output.snapshot)
        break
      case "snapshot-due":
        this.#taken.set(output.index, this.takeSnapshot())
        break
      case "save":
        if (output.snapshot !== undefined) this.#keep(output.snapshot)
        break
      case "read":
        for (const waiting of this.#takeReads(output.contexts)) this.answerRead(waiting)
        break
      case "read-lost":
        for (const waiting of this.#takeReads(output.contexts)) this.refuse(waiting)
        break
    }
  }

  #keep(snapshot: Snapshot): void {
    const own = this.#taken.get(snapshot.index)
    if (own !== undefined) this.parts.snapshots.put(snapshot, own)
    for (const index of this.#taken.keys()) if (index <= snapshot.index) this.#taken.delete(index)
  }

  #restore(snapshot: Snapshot): void {
    this.registers = this.parts.snapshots.get(snapshot).copy()
    for (const { context, outcome } of this.proposals.restored(snapshot)) if (outcome === "lost") this.refuse(context)
  }

  #takeReads(contexts: ReadonlyArray<ReadContext>): ReadonlyArray<Waiting> {
    return contexts.flatMap((context) => {
      const waiting = this.#reads.get(context)
      this.#reads.delete(context)
      return waiting ?? []
    })
  }
}
