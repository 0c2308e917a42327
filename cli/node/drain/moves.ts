import type { Instant } from "../../../core/instant.ts"
import type { ShownVolume } from "../../../scheduler/volumes/view.ts"
import { MoveNews } from "../../volume/move-news.ts"
import { settle_ms } from "./settle.ts"

export interface MovesProgress {
  readonly news: ReadonlyArray<string>
  /** The volumes that are being moved. */
  readonly moving: ReadonlyArray<ShownVolume>
  /** The volumes that should leave the node and do not. */
  readonly stuck: ReadonlyArray<ShownVolume>
}

/** The command gives up after this many failures of a move. The managers keep trying. */
const failures_max = 3

export const volumeLine = ({ Name, Status }: ShownVolume): string => `volume ${Name}: ${Status}`

/** Follows the volumes that leave a drained node. */
export class DrainMoves {
  readonly #nodeId: string
  readonly #news = new MoveNews()
  /** The volumes whose home was the node and that have not arrived elsewhere, with the time when each was first seen. */
  readonly #leaving = new Map<string, Instant>()

  constructor(nodeId: string) {
    this.#nodeId = nodeId
  }

  see(now: Instant, volumes: ReadonlyArray<ShownVolume>): MovesProgress {
    for (const { Name, HomeID, Policy } of volumes)
      if (HomeID === this.#nodeId && Policy === "follow" && !this.#leaving.has(Name)) this.#leaving.set(Name, now)

    const arrivals: Array<string> = []
    const moving: Array<ShownVolume> = []
    const stuck: Array<ShownVolume> = []
    for (const volume of volumes.filter(({ Name }) => this.#leaving.has(Name))) {
      const { Name, Home, HomeID, Move, Policy, Status } = volume
      if (Move !== undefined) {
        const hasGivenUp = Move.State === "waiting" && Move.Failures >= failures_max
        const isBlocked = Move.IsStuck && (Move.State === "waiting" || Move.State === "installing")
        if (hasGivenUp || isBlocked) stuck.push(volume)
        else moving.push(volume)
      } else if (Policy !== "follow") this.#leaving.delete(Name)
      else if (HomeID !== this.#nodeId) {
        if (Home !== undefined) arrivals.push(`volume ${Name} has moved to ${Home}`)
        this.#leaving.delete(Name)
      } else if (Status !== "") stuck.push(volume)
    }

    // A quick move gets one line, when it has ended.
    const slow = moving.filter(({ Name }) => now - (this.#leaving.get(Name) ?? now) >= settle_ms)
    return { news: [...this.#news.see(now, slow), ...arrivals], moving, stuck }
  }
}
