import type { Applied } from "../../../core/store/change.ts"
import type { PersistentState, Save } from "../../../raft/index.ts"
import { StorageError } from "../../../raft/storage/sqlite.ts"
import { ManagerStorage, removeManagerStorage } from "../../manager/storage/manager-storage.ts"
import type { MemberStorage } from "../../node/platform.ts"
import { sealingWith } from "../../transport/autolock/sealing.ts"
import { GroupedSaves } from "../driver/grouped-saves.ts"

export interface LiveMemberOptions {
  readonly path: string
  /** The node's data key, asked for when the database is opened. */
  readonly dataKey: () => Uint8Array | undefined
  /** Called when a disk write fails. */
  readonly refused: (error: unknown) => void
  /** Called when the database is a copy of the one that was used last. */
  readonly copied: () => void
}

/** Delay before applied changes are written to the object tables, if no save has written them. */
const settle_ms = 1_000

/** The manager's database. Saves requested in the same turn share a flush. */
export class LiveMemberStorage implements MemberStorage {
  readonly #options: LiveMemberOptions
  #storage: ManagerStorage | undefined
  #saves: GroupedSaves<Save>
  #settling: NodeJS.Timeout | undefined
  #writing: NodeJS.Immediate | undefined
  /** The snapshot that was written ahead last. */
  #prepared: Uint8Array | undefined
  /** Saves that wait until the snapshot of the first one is written ahead. */
  #held: Array<readonly [save: Save, done: (durable: boolean) => void]> = []

  constructor(options: LiveMemberOptions) {
    this.#options = options
    this.#saves = this.#newSaves()
  }

  get counts(): GroupedSaves<Save>["counts"] {
    return this.#saves.counts
  }

  load(): PersistentState {
    this.close()
    this.#saves = this.#newSaves()
    const key = this.#options.dataKey()
    // Without a key, everything would be written unencrypted.
    if (!key) throw new StorageError("sealed", this.#options.path, "the node's identity holds no key for it")
    this.#storage = new ManagerStorage(this.#options.path, { sealing: sealingWith(key) })
    if (this.#storage.isCopy) this.#options.copied()
    return this.#storage.load()
  }

  /** Writes a snapshot ahead of its save, one part per turn of the event loop. */
  prepare(data: Uint8Array, done: () => void): void {
    const storage = this.#storage
    const writePart = (): void => {
      if (storage === undefined || storage !== this.#storage) return
      if (this.#tryPrepare(storage, data)) setImmediate(writePart)
      else {
        this.#prepared = data
        done()
      }
    }
    setImmediate(writePart)
  }

  save(save: Save, done: (durable: boolean) => void): void {
    const { snapshot } = save
    const mustPrepare = snapshot !== undefined && snapshot.data !== this.#prepared
    if (this.#held.length === 0 && !mustPrepare) {
      this.#write(save, done)
      return
    }
    // Another manager's snapshot. Saves are in order, so those after it wait, too.
    this.#held.push([save, done])
    if (this.#held.length === 1 && snapshot) this.prepare(snapshot.data, () => this.#release())
  }

  #release(): void {
    const held = this.#held
    this.#held = []
    for (const [save, done] of held) this.save(save, done)
  }

  /** Brings the rows up to date, a portion in each turn of the event loop. */
  #writeRows(): void {
    this.#writing ??= setImmediate(() => {
      this.#writing = undefined
      try {
        if (this.#storage?.writeRows()) this.#writeRows()
      } catch (error) {
        // The rows are only for inspection. If the disk is failing, the next save reports that to Raft.
        this.#options.refused(error)
      }
    })
  }

  /** Returns whether there is more to write. */
  #tryPrepare(storage: ManagerStorage, data: Uint8Array): boolean {
    try {
      return storage.prepare(data)
    } catch (error) {
      // The save itself fails if the disk is still failing.
      this.#options.refused(error)
      return false
    }
  }

  #write(save: Save, done: (durable: boolean) => void): void {
    this.#saves.save(
      save,
      () => {
        done(true)
        if (save.snapshot) this.#writeRows()
      },
      (error) => {
        // Any error other than a storage failure is a violated invariant, so the process exits.
        if (!(error instanceof StorageError)) throw error
        this.#options.refused(error)
        done(false)
      },
    )
  }

  note(index: number, changes: ReadonlyArray<Applied>): void {
    this.#storage?.note(index, changes)
    if (this.#storage?.isBehind) this.#writeRows()
    this.#settling ??= setTimeout(() => this.#settle(), settle_ms)
    this.#settling.unref()
  }

  wipe(): void {
    this.close()
    removeManagerStorage(this.#options.path)
  }

  /** What is not durable is lost, as in a crash. */
  close(): void {
    this.#saves.stop()
    clearTimeout(this.#settling)
    this.#settling = undefined
    clearImmediate(this.#writing)
    this.#writing = undefined
    this.#prepared = undefined
    this.#held = []
    this.#storage?.close()
    this.#storage = undefined
  }

  #newSaves(): GroupedSaves<Save> {
    return new GroupedSaves((saves) => this.#storage?.save(saves))
  }

  #settle(): void {
    this.#settling = undefined
    this.#writeRows()
  }
}
