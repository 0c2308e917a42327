import { Quota } from "../../files/quota.ts"
import { LogBudget } from "./container-logs.ts"

const megabyte = 2 ** 20

/** What one engine may take of the real computer's memory. */
export interface EngineBudget {
  /** The heap of users' programs. */
  readonly heap: Quota
  readonly layers: Quota
  /** What containers write, to volumes too. */
  readonly files: Quota
  readonly logs: LogBudget
  readonly owner: object
}

/** What all engines of a simulation may take together: 2,048 MB. */
export class MemoryBudget {
  readonly #heap = new Quota(768 * megabyte)
  readonly #layers = new Quota(768 * megabyte)
  readonly #files = new Quota(384 * megabyte)
  readonly #logs = new LogBudget(128 * megabyte)

  /** The budget for a host's new engine. What its previous engine held is freed. */
  share(owner: object): EngineBudget {
    this.#logs.release(owner)
    return {
      heap: new Quota(512 * megabyte, { of: this.#heap, owner }),
      layers: new Quota(512 * megabyte, { of: this.#layers, owner }),
      files: new Quota(256 * megabyte, { of: this.#files, owner }),
      logs: this.#logs,
      owner,
    }
  }

  release(owner: object): void {
    for (const quota of [this.#heap, this.#layers, this.#files]) quota.hold(owner, 0)
    this.#logs.release(owner)
  }
}
