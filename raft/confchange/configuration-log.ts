import { InvariantViolation } from "../invariant.ts"
import { type Configuration, decodeConfiguration } from "../quorum/configuration.ts"
import type { Entry, Index } from "../types.ts"

interface ConfigurationEntry {
  readonly index: Index
  readonly configuration: Configuration
}

/** The configurations of a log. A member uses the latest one, committed or not, and returns to the previous one if it is truncated (§6). */
export class ConfigurationLog {
  /** The configurations in ascending order of their index. Never empty. */
  readonly #history: ConfigurationEntry[]
  #latest: ConfigurationEntry

  constructor(index: Index, configuration: Configuration) {
    this.#latest = { index, configuration }
    this.#history = [this.#latest]
  }

  get latest(): Configuration {
    return this.#latest.configuration
  }

  /** Index of the latest configuration's entry. */
  get latestIndex(): Index {
    return this.#latest.index
  }

  /** The configuration as of the entry at `index`. Throws InvariantViolation if that is compacted. */
  at(index: Index): Configuration {
    return this.#findAt(index).configuration
  }

  add(entry: Entry): void {
    this.#latest = { index: entry.index, configuration: decodeConfiguration(entry.data) }
    this.#history.push(this.#latest)
  }

  truncate(from: Index): void {
    while (this.#latest.index >= from) {
      this.#history.pop()
      const before = this.#history.at(-1)
      if (before === undefined) throw new InvariantViolation("no configuration is left", { from })
      this.#latest = before
    }
  }

  /** Drops the configurations before the one at `index`. */
  compact(index: Index): void {
    const first = this.#history.indexOf(this.#findAt(index))
    this.#history.splice(0, first)
  }

  restart(index: Index, configuration: Configuration): void {
    this.#latest = { index, configuration }
    this.#history.splice(0, this.#history.length, this.#latest)
  }

  #findAt(index: Index): ConfigurationEntry {
    if (this.#latest.index <= index) return this.#latest
    const found = this.#history.findLast((since) => since.index <= index)
    if (found === undefined) throw new InvariantViolation("a configuration of long ago is asked for", { index })
    return found
  }
}
