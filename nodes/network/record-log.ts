import { digestOf } from "./digest.ts"
import { joined, keyOf, type NetworkRecord, noChanges, type RecordChanges } from "./record.ts"

type Records = ReadonlyArray<NetworkRecord>

/**
 * A log is folded into one list of records when its changes exceed twice the number of its folded records by this much.
 */
const slack_records = 2_000

/**
 * The records of one network, as the changes that have led to them. A log never changes. Simulated nodes that get the
 * same changes therefore share one log, and all that is computed from it.
 */
export class RecordLog {
  static readonly empty = new RecordLog([], 0, 0)

  /** All records except the peers and the endpoints of tasks, which are many and change often. */
  readonly outline: Records
  readonly #next = new WeakMap<RecordChanges, RecordLog>()
  /** The previous log and the changes since. Undefined once the log is folded. */
  #step: { readonly earlier: RecordLog; readonly changes: RecordChanges } | undefined
  #records: Records = []
  #folded: number
  #unfolded: number
  #digest: string | undefined

  private constructor(outline: Records, folded: number, unfolded: number) {
    this.outline = outline
    this.#folded = folded
    this.#unfolded = unfolded
  }

  /** Returns the log after these changes, which must all belong to this network. */
  after(changes: RecordChanges): RecordLog {
    if (changes.leave.length > 0 && this !== RecordLog.empty) return RecordLog.empty.after(changes)
    const known = this.#next.get(changes)
    if (known) return known

    const count = changes.put.length + changes.drop.length + 1
    const log = new RecordLog(outlineAfter(this.outline, changes), this.#folded, this.#unfolded + count)
    log.#step = { earlier: this, changes }
    if (log.#unfolded > 2 * log.#folded + slack_records) log.#fold()
    this.#next.set(changes, log)
    return log
  }

  get records(): Records {
    if (this.#step) this.#fold()
    return this.#records
  }

  get digest(): string {
    this.#digest ??= digestOf(this.records)
    return this.#digest
  }

  #fold(): void {
    const steps: Array<RecordChanges> = []
    let log: RecordLog = this
    for (; log.#step; log = log.#step.earlier) steps.push(log.#step.changes)
    this.#records = recordsAfter(log.#records, steps.reverse())
    this.#step = undefined
    this.#folded = this.#records.length
    this.#unfolded = 0
  }
}

const recordsAfter = (put: Records, changes: ReadonlyArray<RecordChanges>): Records =>
  joined([{ ...noChanges, put }, ...changes])?.put ?? []

const isInOutline = (record: NetworkRecord): boolean =>
  record.kind === "endpoint" ? record.serviceId === "" : record.kind !== "peer"

function outlineAfter(outline: Records, changes: RecordChanges): Records {
  const put = changes.put.filter(isInOutline)
  const dropped = new Set(changes.drop)
  const isChanged = put.length > 0 || (dropped.size > 0 && outline.some((record) => dropped.has(keyOf(record))))
  return isChanged ? recordsAfter(outline, [{ ...changes, put }]) : outline
}

const divided = new WeakMap<RecordChanges, ReadonlyArray<readonly [string, RecordChanges]>>()

/** The changes of each network, with its ID. */
export function byNetwork(changes: RecordChanges): ReadonlyArray<readonly [string, RecordChanges]> {
  const known = divided.get(changes)
  if (known) return known

  const parts = new Map<string, { leave: Array<string>; drop: Array<string>; put: Array<NetworkRecord> }>()
  const partOf = (id: string) => {
    const part = parts.get(id) ?? { leave: [], drop: [], put: [] }
    parts.set(id, part)
    return part
  }
  for (const id of changes.leave) partOf(id).leave.push(id)
  for (const key of changes.drop) partOf(key.split(" ")[1] ?? "").drop.push(key)
  for (const record of changes.put) partOf(record.networkId).put.push(record)
  divided.set(changes, [...parts])
  return [...parts]
}
