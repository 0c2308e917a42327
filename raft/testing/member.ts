import type { Raft } from "../raft.ts"
import type { Entry, Index, MemberId, Snapshot } from "../types.ts"
import type { Disk, LogView } from "./disk.ts"
import { textOf } from "./show.ts"

/** A member of the group. `process` is lost when it crashes. */
export interface Member {
  readonly id: MemberId
  readonly voters: ReadonlyArray<MemberId>
  readonly disk: Disk
  process: Process | undefined
  /** Number of starts. */
  starts: number
  /** How far the member's clock is ahead of the group's. */
  clockOffset_ms: number
}

export interface Process {
  readonly raft: Raft
  readonly log: LogView
  readonly machine: StateMachine
  /** The commit index that was last printed. */
  commit: Index
}

/** The application: it keeps every command, in order. Its state is these words, separated by spaces. */
export class StateMachine {
  #words: string[]

  constructor(snapshot: Snapshot | undefined) {
    this.#words = snapshot === undefined ? [] : wordsOf(snapshot)
  }

  get state(): string {
    return this.#words.join(" ")
  }

  apply({ kind, data }: Entry): void {
    if (kind === "command" && data.length > 0) this.#words.push(textOf(data))
  }

  restore(snapshot: Snapshot): void {
    this.#words = wordsOf(snapshot)
  }
}

function wordsOf({ data }: Snapshot): string[] {
  const text = textOf(data)
  return text === "" ? [] : text.split(" ")
}
