import { type Instant, seconds } from "../../core/instant.ts"
import type { ShownVolume } from "../../scheduler/volumes/view.ts"

/** The shortest time between two progress lines of the same pass of a copy. */
const progress_ms = seconds(5)

/** Turns the states of moves, as they are polled, into lines for a log. */
export class MoveNews {
  readonly #said = new Map<string, { readonly step: string; readonly status: string; readonly at: Instant }>()

  /** The lines that are due for the volumes that are being moved. */
  see(now: Instant, volumes: ReadonlyArray<ShownVolume>): ReadonlyArray<string> {
    return volumes.flatMap(({ Name, Move, Status: status }) => {
      const said = this.#said.get(Name)
      if (Move === undefined || said?.status === status) return []
      const step = `${Move.State} ${Move.Failures} ${Move.Progress?.Pass}`
      if (said?.step === step && Move.State === "copying" && now - said.at < progress_ms) return []
      this.#said.set(Name, { step, status, at: now })
      return [`volume ${Name}: ${status}`]
    })
  }
}
