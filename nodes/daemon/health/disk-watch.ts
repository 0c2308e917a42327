import { open, rm } from "node:fs/promises"
import { join } from "node:path"
import type { Millis } from "../../../core/instant.ts"
import { type DiskReport, describeDisk, isSameDisk } from "../../../core/model/node.ts"
import { flushFile } from "../files/flush.ts"
import type { Log } from "../logging/log.ts"
import type { DiskHealth } from "./disk-health.ts"

export interface DiskWatchOptions {
  readonly health: DiskHealth
  readonly dataDir: string
  readonly nodeName: string
  readonly log: Log
  /** Called when the disk's state changes, with undefined if it has recovered. */
  readonly changed: (disk: DiskReport | undefined) => void
}

/**
 * Probes the disk of the data directory when nothing else writes to it, and logs and passes on each change of its
 * state.
 */
export class DiskWatch {
  readonly #options: DiskWatchOptions
  #last: DiskReport | undefined

  constructor(options: DiskWatchOptions) {
    this.#options = options
  }

  /** Checks the disk. Call it once a second. */
  check(): void {
    const { health, dataDir, nodeName, log, changed } = this.#options
    if (health.isProbeDue) health.watch("probe", probe(join(dataDir, "disk-probe")))
    const disk = health.report()
    if (isSameDisk(disk, this.#last)) return
    this.#last = disk
    if (disk) log.warn(describeDisk(nodeName, disk), { data: dataDir })
    else log.info(`the disk of ${nodeName} is well again`)
    changed(disk)
  }
}

/**
 * Writes and flushes a block. The file is new each time, so that it needs free space, and it is unlinked before the
 * write.
 */
async function probe(path: string): Promise<Millis> {
  const file = await open(path, "w", 0o600)
  try {
    await rm(path, { force: true })
    await file.writeFile(new Uint8Array(4_096).fill(1))
    return await flushFile(file)
  } finally {
    await file.close()
  }
}
