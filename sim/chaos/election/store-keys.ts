// The keys of a simulated store and their last changes, for the report of a failure.
import { counted } from "../../../core/counted.ts"
import type { Instant, Millis } from "../../../core/instant.ts"
import { shortened, shownLine } from "../../../core/shown-text.ts"
import type { StoreEntry } from "../../docker/lock-store.ts"
import { offset } from "../property/target.ts"

/** Who has made a change. Only a report calls `describe`. */
export interface Author {
  readonly id: string
  readonly describe: () => string
}

/** The store's own clock, which drifts from the time of the run. */
export interface StoreClock {
  readonly now: Instant
  runTimeOf(at: Instant): Millis
}

interface Change {
  readonly at_ms: Millis
  readonly verb: "created" | "changed" | "deleted" | "expired"
  readonly author?: Author | undefined
}

interface Key {
  /** Undefined once it is deleted or has expired. */
  entry: StoreEntry | undefined
  /** When `entry` expires, in the time of the run. */
  expiry_ms: Millis | undefined
  readonly changes: Array<Change>
}

/** Enough for a lock that one node takes, renews and releases, and the next one takes. */
const changes_max = 4
const keys_max = 5
const text_max = 160

const inOneLine = (text: string): string => shownLine(shortened(text.replace(/\s+/g, " "), text_max))

function describeValue({ entry, expiry_ms }: Key): string {
  if (entry === undefined) return "gone"
  const value = inOneLine(entry.value)
  if (expiry_ms !== undefined) return `${value}, expires at ${offset(expiry_ms)}`
  return entry.expiresAt === undefined ? value : `${value}, never expires`
}

const describeChange = ({ at_ms, verb, author }: Change): string =>
  `${offset(at_ms)} ${verb}${author ? ` by ${author.id}: ${inOneLine(author.describe())}` : ""}`

/** Finds changes by comparing a store's contents, so it also sees what scripts and closed sessions have done. */
export class StoreKeys {
  /** The key that has changed last is the last one. */
  readonly #keys = new Map<string, Key>()

  /** Notes how `contents` differ from those of the last call. */
  update(contents: ReadonlyMap<string, StoreEntry>, at_ms: Millis, clock: StoreClock, author?: Author): void {
    for (const [name, { entry, expiry_ms = at_ms }] of [...this.#keys]) {
      const hasExpired = (entry?.expiresAt ?? Number.POSITIVE_INFINITY) <= clock.now
      if (hasExpired) this.#note(name, { at_ms: Math.min(expiry_ms, at_ms), verb: "expired" })
      else if (entry && !contents.has(name)) this.#note(name, { at_ms, verb: "deleted", author })
    }

    for (const [name, entry] of contents) {
      const before = this.#keys.get(name)?.entry
      if (before?.value === entry.value && before.expiresAt === entry.expiresAt) continue
      const { expiresAt = Number.POSITIVE_INFINITY } = entry
      const expiry_ms = Number.isFinite(expiresAt) ? clock.runTimeOf(expiresAt) : undefined
      this.#note(name, { at_ms, verb: before ? "changed" : "created", author }, entry, expiry_ms)
    }
  }

  #note(name: string, change: Change, entry?: StoreEntry, expiry_ms?: Millis): void {
    const changes = this.#keys.get(name)?.changes ?? []
    const last = changes.at(-1)
    // Only the last renewal counts.
    if (change.verb === "changed" && last?.verb === "changed" && last.author?.id === change.author?.id) changes.pop()
    if (changes.push(change) > changes_max) changes.shift()
    this.#keys.delete(name)
    this.#keys.set(name, { entry, expiry_ms, changes })
  }

  /** Lists keys with their last changes. If there are many, those that exist and have changed last are chosen. */
  describe(showsAll: boolean): ReadonlyArray<string> {
    const all = [...this.#keys]
    const ranked = all.toSorted(([, a], [, b]) => Number(a.entry !== undefined) - Number(b.entry !== undefined))
    const shown = showsAll ? all : ranked.slice(-keys_max)
    const lines = shown.flatMap(([name, key]) => [
      `${inOneLine(name)}: ${describeValue(key)}`,
      ...key.changes.map((change) => `    ${describeChange(change)}`),
    ])
    const rest = all.length - shown.length
    return rest > 0 ? [`... ${counted(rest, "more key")} (trace: true shows all)`, ...lines] : lines
  }
}
