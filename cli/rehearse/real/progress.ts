import { type Instant, type Millis, seconds } from "../../../core/instant.ts"
import { shownLine } from "../../../core/shown-text.ts"
import { shapeOf } from "../../../nodes/diagnosis/line-shapes.ts"
import { duration } from "../../../rehearsal/words.ts"
import type { Cli } from "../../cli.ts"

const silence_ms_max = seconds(10)

/** Says what a rehearsal waits for, and adds up how long. */
export class Progress {
  /** The time spent waiting, by what was awaited. */
  readonly waits_ms: Record<string, Millis> = {}
  readonly #cli: Pick<Cli, "err" | "now">
  readonly #causes = new Set<string>()
  #awaited: { readonly what: string; readonly detail: string; readonly since: Instant } | undefined
  #begunAt: Instant
  #printedAt: Instant

  constructor(cli: Pick<Cli, "err" | "now">) {
    this.#cli = cli
    this.#begunAt = this.#printedAt = cli.now()
  }

  /** When the present scenario began. */
  get begunAt(): Instant {
    return this.#begunAt
  }

  begin(title: string, number: number, count: number): void {
    this.#begunAt = this.#cli.now()
    this.#causes.clear()
    this.#print(`Scenario ${number} of ${count}: ${title}`)
  }

  say(text: string): void {
    this.#print(`  ${text}`)
  }

  /** Prints a cause, at most once in a scenario. */
  sayCause(cause: string): void {
    if (!this.#causes.has(shapeOf(cause))) this.say(cause)
    this.#causes.add(shapeOf(cause))
  }

  /** Starts a wait, and ends the previous one. */
  waitFor(what: string, detail = ""): void {
    this.endWait()
    this.#awaited = { what, detail, since: this.#cli.now() }
  }

  endWait(): void {
    if (this.#awaited === undefined) return
    const { what, since } = this.#awaited
    this.waits_ms[what] = (this.waits_ms[what] ?? 0) + this.#cli.now() - since
    this.#awaited = undefined
  }

  /** Prints what is awaited, if nothing has been printed for a long time. */
  tick(): void {
    const now = this.#cli.now()
    if (this.#awaited === undefined || now - this.#printedAt < silence_ms_max) return
    const { what, detail } = this.#awaited
    this.say(`${duration(now - this.#begunAt)}: waiting for ${what}${detail && ` (${detail})`}`)
  }

  #print(line: string): void {
    this.#printedAt = this.#cli.now()
    this.#cli.err(`${shownLine(line)}\n`)
  }
}
