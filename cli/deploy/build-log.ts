import { stripVTControlCharacters } from "node:util"
import type { BuildOutcome } from "../../client/deploy/events.ts"
import { lineWriter } from "../../client/tasks/output.ts"
import type { LiveLines } from "../stack/live-lines.ts"

const lines_max = 5_000

/** Takes a builder's output. It shows each build's present step, and the rest only after a failure. */
export class BuildLog {
  readonly #lines: LiveLines
  readonly #titles: ReadonlyMap<string, string>
  readonly #log: Array<string> = []
  readonly #writer = lineWriter((line) => this.#read(stripVTControlCharacters(line)))
  /** The line of the build that most recently began a step. */
  #current: string | undefined

  /** `titles` has the line of each service that is built. */
  constructor(lines: LiveLines, titles: ReadonlyMap<string, string>) {
    this.#lines = lines
    this.#titles = titles
    this.#current = [...titles.values()][0]
    for (const title of titles.values()) lines.set(title, "building", "busy")
  }

  readonly write = (text: string | Uint8Array): void => this.#writer.write(Buffer.from(text))

  /** Attributes the next steps to this service. */
  readonly turnTo = (service: string): void => {
    this.#current = this.#titles.get(service) ?? this.#current
  }

  end(outcome: BuildOutcome): void {
    if (outcome === "built") {
      for (const title of this.#titles.values()) this.#lines.set(title, "built", "busy")
      return
    }
    this.#writer.end()
    if (outcome === "failed") this.#lines.cli.err(`${["The build has failed:", ...this.#log].join("\n")}\n`)
  }

  #read(line: string): void {
    if (this.#log.push(line) > lines_max) this.#log.shift()

    // BuildKit names the service in each step, if it builds several.
    this.turnTo(/^#\d+ \[(\S+) /.exec(line)?.[1] ?? "")
    const [, count, step] = /^Step (\d+\/\d+) : (.*)/.exec(line) ?? /^#\d+ \[[^\]]*?(\d+\/\d+)\] (.*)/.exec(line) ?? []
    // BuildKit fills in build arguments, which may be tokens, so a step is named only by its instruction.
    if (this.#current && step) this.#lines.set(this.#current, `step ${count}: ${step.split(" ")[0]}`, "busy")
  }
}
