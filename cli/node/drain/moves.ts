import type { Instant } from "../../../core/instant.ts"
import type { ShownVolume } from "../../../scheduler/volumes/view.ts"
import { MoveNews } from "../../volume/move-news.ts"

export interface MovesProgress {
  readonly news: ReadonlyArray<string>
  /** Moves that are in progress. */
  readonly open: ReadonlyArray<string>
  /** Volumes that should leave the node and do not. */
  readonly failed: ReadonlyArray<string>
}

/** The command gives up after this many failures of a move. The managers keep trying. */
const failures_max = 3

/** Follows the volumes that leave a drained node. */
export class DrainMoves {
  readonly #nodeId: string
  readonly #news = new MoveNews()
  /** The volumes whose home was the node, and that have not arrived elsewhere. */
  readonly #leaving = new Set<string>()

  constructor(nodeId: string) {
    this.#nodeId = nodeId
  }

  see(now: Instant, volumes: ReadonlyArray<ShownVolume>): MovesProgress {
    for (const { Name, HomeID, Policy } of volumes)
      if (HomeID === this.#nodeId && Policy === "follow") this.#leaving.add(Name)
    const own = volumes.filter(({ Name }) => this.#leaving.has(Name))
    const news = [...this.#news.see(now, own)]
    const open: Array<string> = []
    const failed: Array<string> = []
    for (const { Name, Home, HomeID, Move, Policy, Status } of own) {
      if (Policy !== "follow" && Move === undefined) this.#leaving.delete(Name)
      else if (Move === undefined && HomeID !== this.#nodeId) {
        if (Home !== undefined) news.push(`volume ${Name} has moved to ${Home}`)
        this.#leaving.delete(Name)
      } else if (Move?.State === "waiting" && (Move.Failures >= failures_max || Move.IsStuck))
        failed.push(`volume ${Name}: ${Status}`)
      else if (Move?.State === "installing" && Move.IsStuck) failed.push(`volume ${Name}: ${Status}`)
      else if (Move !== undefined) open.push(`volume ${Name}: ${Status}`)
      else if (Status !== "") failed.push(`volume ${Name}: ${Status}`)
    }
    return { news, open, failed }
  }
}
