/*
 * A script check can remember: it stores something when DRYDOCK_REHEARSAL is "write", and looks for it when that is
 * "verify". A failure of such a run counts only if it repeats while plain runs pass, so a check that ignores the
 * variable reports no loss.
 */

import { errorLineOf } from "../../../core/error-line.ts"
import type { RunResult } from "./check-runs.ts"
import { type Mode, modeVariable } from "./mode.ts"

/** Runs a check. Without a mode, it is a plain run. */
type RunCheck = (mode?: Mode) => Promise<RunResult>

export interface Recall {
  /**
   * The state of the check's data. "broken" means that the check fails although nothing has happened, and "unknown"
   * that the data could not be checked.
   */
  readonly state: "kept" | "lost" | "broken" | "unknown"
  readonly reason: string
  /** The last lines of the run that has failed, if `reason` does not quote all of them. */
  readonly output?: ReadonlyArray<string>
}

/**
 * The worst of these states, with the reason of each check that is in it. Undefined if no data is lost, broken or
 * unknown.
 */
export function worstOf(recalls: ReadonlyArray<Recall | undefined>): Recall | undefined {
  for (const state of ["lost", "broken", "unknown"] as const) {
    const worst = recalls.flatMap((recall) => (recall?.state === state ? recall : []))
    if (worst.length === 0) continue
    const distinct = worst.filter(({ reason }, at) => !worst.slice(0, at).some((one) => one.reason.includes(reason)))
    const output = distinct.flatMap(({ output = [] }) => output)
    return { state, reason: distinct.map(({ reason }) => reason).join("; "), ...(output.length > 0 && { output }) }
  }
  return undefined
}

const failuresNeeded = 3
const attempts_max = 9

/**
 * Runs a check in a mode until it passes or its failure is confirmed. Returns "not run" if that cannot be decided,
 * because the plain runs fail too.
 */
async function confirm(run: RunCheck, mode: Mode): Promise<RunResult> {
  let failures = 0
  for (let attempt = 0; attempt < attempts_max; attempt++) {
    const result = await run(mode)
    if (result.verdict === "passed") return result
    if (result.verdict === "not run") continue

    // Each failure is followed by one more plain run than the last. With a fixed number, a broken replica that gets
    // every second request could get all the runs that have a mode.
    failures++
    for (let plain = 0; plain < failures; plain++) if ((await run()).verdict !== "passed") failures = 0
    if (failures === failuresNeeded) return result
  }
  return { verdict: "not run", reason: "the check does not run steadily" }
}

export const describeRun = ({ output = [], reason = "" }: RunResult): string => errorLineOf(output)?.text ?? reason

export class Memory {
  readonly #name: string
  readonly #run: RunCheck
  /** The outcome of the last write. */
  #written: Recall | undefined

  constructor(name: string, run: RunCheck) {
    this.#name = name
    this.#run = run
  }

  /**
   * Checks whether the data is still there. Call it whenever the project works. It writes at the first call, and again
   * after a loss.
   */
  async recall(): Promise<Recall> {
    const before = this.#written
    if (before === undefined) return this.#write()
    if (before.state !== "kept") {
      if (before.state === "unknown") await this.#write()
      return { ...before, state: "unknown" }
    }

    const recall = await this.#ask("verify", "lost")
    if (recall.state === "lost") await this.#write()
    return recall
  }

  /** Writes the data and verifies it at once, so that no scenario is blamed for a check that can never pass. */
  async #write(): Promise<Recall> {
    const written = await this.#ask("write", "broken")
    this.#written = written.state === "kept" ? await this.#ask("verify", "broken") : written
    return this.#written
  }

  async #ask(mode: Mode, failed: Recall["state"]): Promise<Recall> {
    const result = await confirm(this.#run, mode)
    if (result.verdict === "passed") return { state: "kept", reason: "" }
    return {
      state: result.verdict === "failed" ? failed : "unknown",
      reason: `${this.#name} fails with ${modeVariable}=${mode}: ${describeRun(result)}`,
      ...(result.output && result.output.length > 1 && { output: result.output }),
    }
  }
}
