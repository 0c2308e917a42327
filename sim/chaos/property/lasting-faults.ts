import { clusterEnding } from "../../actions/table.ts"
import type { Loss } from "../liveness/failover.ts"
import type { ClusterAction } from "./schedule.ts"

/** The hosts that an action names. */
export const hostsOf = (action: ClusterAction): ReadonlyArray<string> => [
  ...("host" in action && action.host ? [action.host] : []),
  ...("other" in action ? [action.other] : []),
]

const keyOf = (ending: ClusterAction): string => [ending.do, ...hostsOf(ending).toSorted()].join(" ")

/** The faults of a schedule that have not ended yet. The end of one must not end another that overlaps it. */
export class LastingFaults {
  /** The action that will end each open fault. */
  #open: Array<ClusterAction> = []
  #postponed: ReadonlyArray<ClusterAction> = []
  readonly #losses: Array<Loss> = []

  /** The hosts that were lost at some time: first those that still are, and then the latest. */
  get losses(): ReadonlyArray<Loss> {
    const isAway = ({ host }: Loss): boolean =>
      ["start", "thaw", "rejoin"].some((ending) => this.#has(`${ending} ${host}`))
    return this.#losses.toReversed().sort((a, b) => Number(isAway(b)) - Number(isAway(a)))
  }

  /** Notes a step, whose hosts are resolved. Returns the postponed endings that are now due. */
  begin(action: ClusterAction): ReadonlyArray<ClusterAction> {
    const [host = ""] = hostsOf(action)
    if (["crash", "stop", "shut-down"].includes(action.do)) this.#losses.push({ type: "crash", host })
    if (["isolate", "freeze", "kill-daemon"].includes(action.do)) this.#losses.push({ type: "isolate", host })

    const isEnded = (open: ClusterAction): boolean =>
      action.do === "heal" ? ["rejoin", "heal-link"].includes(open.do) : keyOf(open) === keyOf(action)
    this.#open = this.#open.filter((open) => action.do !== "partial-partition" && !isEnded(open))
    const ending = clusterEnding(action)
    if (ending) this.#open.push(ending)
    return this.#takeDue()
  }

  /** Notes that a fault's time is up. Returns the endings to perform now. */
  end(ending: ClusterAction): ReadonlyArray<ClusterAction> {
    const key = keyOf(ending)
    const index = this.#open.findIndex((open) => keyOf(open) === key)
    if (index >= 0) this.#open.splice(index, 1)
    this.#postponed = [ending, ...this.#postponed.filter((other) => keyOf(other) !== key)]
    return this.#takeDue()
  }

  #has(key: string): boolean {
    return this.#open.some((open) => keyOf(open) === key)
  }

  #takeDue(): ReadonlyArray<ClusterAction> {
    const isCovered = (ending: ClusterAction): boolean =>
      this.#has(keyOf(ending)) ||
      (ending.do === "heal-link" && hostsOf(ending).some((host) => this.#has(`rejoin ${host}`)))
    const due = this.#postponed.filter((ending) => !isCovered(ending))
    this.#postponed = this.#postponed.filter(isCovered)
    return due
  }
}
