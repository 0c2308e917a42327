import type { SaveOutput, Ticket } from "../io.ts"
import type { PersistentState } from "../storage/log-storage.ts"
import { MemoryLogStorage } from "../storage/memory.ts"
import type { Entry } from "../types.ts"

/** A member's disk, with its pending writes. It outlives the process. */
export class Disk {
  readonly #storage = new MemoryLogStorage()
  #writing: SaveOutput[] = []
  /** Whether saves stay pending until the script's `save` command. */
  slow = false

  constructor({ hardState, entries }: PersistentState) {
    this.#storage.save({ hardState, entries })
  }

  get writing(): ReadonlyArray<SaveOutput> {
    return this.#writing
  }

  load(): PersistentState {
    return this.#storage.load()
  }

  ask(save: SaveOutput): void {
    this.#writing.push(save)
  }

  /** Makes the oldest pending save durable. */
  write(): SaveOutput | undefined {
    const save = this.#writing.shift()
    if (save !== undefined) this.#storage.save(save)
    return save
  }

  /** Drops the pending saves. Returns the ticket of the first one. */
  forget(): Ticket | undefined {
    const ticket = this.#writing[0]?.ticket
    this.#writing = []
    return ticket
  }
}

/** A copy of a process's log in memory, built from the saves that it outputs. */
export class LogView {
  entries: ReadonlyArray<Entry>

  constructor(entries: ReadonlyArray<Entry>) {
    this.entries = entries
  }

  ask({ entries, truncateFrom, compactTo = 0 }: SaveOutput): void {
    const end = truncateFrom ?? entries[0]?.index ?? Number.POSITIVE_INFINITY
    this.entries = [...this.entries.filter(({ index }) => index > compactTo && index < end), ...entries]
  }
}
