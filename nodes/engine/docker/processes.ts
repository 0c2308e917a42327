import { readFileSync } from "node:fs"
import { reportUnless, unreadable } from "../../../core/unexpected.ts"

/** Watches containers' processes through the host's kernel, which works while the engine is down. */
export class Processes {
  /** By container. */
  readonly #pids = new Map<string, number>()
  /** What `takeGone` has returned. The engine may still call these containers running. */
  #taken = new Set<string>()

  /** A daemon that is in a container itself may see others under these numbers, or none: it knows nothing, then. */
  started(containerId: string, pid: number): void {
    if (isProcessOf(containerId, pid)) this.#pids.set(containerId, pid)
  }

  ended(containerId: string): void {
    this.#pids.delete(containerId)
  }

  /** Those of the containers whose processes are known to have exited. */
  goneAmong(containerIds: ReadonlyArray<string>): ReadonlyArray<string> {
    this.#taken = new Set(containerIds.filter((containerId) => this.#taken.has(containerId)))
    return containerIds.filter((containerId) => {
      const pid = this.#pids.get(containerId)
      return pid === undefined ? this.#taken.has(containerId) : !isProcessOf(containerId, pid)
    })
  }

  /** The containers whose processes have exited since the last call. */
  takeGone(): ReadonlyArray<string> {
    const gone = [...this.#pids].flatMap(([containerId, pid]) => (isProcessOf(containerId, pid) ? [] : [containerId]))
    for (const containerId of gone) {
      this.#pids.delete(containerId)
      this.#taken.add(containerId)
    }
    return gone
  }
}

/** A process is in the control group of its container, which has its ID for a name. */
export function isProcessOf(containerId: string, pid: number): boolean {
  try {
    return readFileSync(`/proc/${pid}/cgroup`, "utf8").includes(containerId)
  } catch (error) {
    reportUnless("cannot read a process's cgroup", error, ...unreadable, "ESRCH")
    return false
  }
}
