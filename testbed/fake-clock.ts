import { existsSync, renameSync, writeFileSync } from "node:fs"
import { machine } from "node:os"

const library = `/usr/lib/${machine()}-linux-gnu/faketime/libfaketimeMT.so.1`

/** Why no clock can be faked here; undefined if it can. With CI=true, that is an error. */
export function missingFakeClock(): string | undefined {
  if (existsSync(library)) return undefined
  const reason = "libfaketime is not installed"
  if (process.env.CI) throw new Error(reason)
  return reason
}

/** The wall clock of one process, including its TLS library. Its monotonic clock and the host's clocks stay as they are. */
export class FakeClock {
  readonly #file: string
  #offset_s = 0

  constructor(file: string) {
    this.#file = file
    this.step(0)
  }

  /** How far it is ahead of the real one. */
  get offset_s(): number {
    return this.#offset_s
  }

  /** The variables that make a process use this clock. */
  get environment(): Readonly<Record<string, string>> {
    return {
      LD_PRELOAD: library,
      FAKETIME_TIMESTAMP_FILE: this.#file,
      FAKETIME_CACHE_DURATION: "1",
      FAKETIME_DONT_FAKE_MONOTONIC: "1",
      // A process that is killed would leave its shared memory behind.
      FAKETIME_DISABLE_SHM: "1",
      NO_FAKE_STAT: "1",
    }
  }

  /** A running process notices within two seconds. Negative: back. */
  step(seconds: number): void {
    this.#offset_s += seconds
    writeFileSync(`${this.#file}.new`, `${this.#offset_s < 0 ? "" : "+"}${this.#offset_s}\n`)
    renameSync(`${this.#file}.new`, this.#file)
  }
}
