import { readFileSync } from "node:fs"
import { reportUnless, unreadable } from "../../../core/unexpected.ts"

/** Watches containers' processes through the host's kernel, which works while the engine is down. */
export class Processes {
  /** The process IDs, by container ID. */
  readonly #pids = new Map<string, number>()
  /** The containers that `takeGone` has returned. The engine may still show them as running. */
  #taken = new Set<string>()

  /**
   * Records a container's process. A daemon that is in a container itself may see other processes under these IDs, or
   * none, and then records nothing.
   */
  started(containerId: string, pid: number): void {
    if (isProcessOf(containerId, pid)) this.#pids.set(containerId, pid)
  }

  ended(containerId: string): void {
    this.#pids.delete(containerId)
  }

  /** The given containers whose processes are known to have exited. */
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

/** Whether a process belongs to a container. It is then in a control group that is named after the container's ID. */
export function isProcessOf(containerId: string, pid: number): boolean {
  try {
    return readFileSync(`/proc/${pid}/cgroup`, "utf8").includes(containerId)
  } catch (error) {
    reportUnless("cannot read a process's cgroup", error, ...unreadable, "ESRCH")
    return false
  }
}
