// Uploads the archives of a restore, and has their nodes install them.

import { open } from "node:fs/promises"
import { resolve } from "node:path"
import { Readable } from "node:stream"
import * as api from "../../client/api/index.ts"
import { at } from "../../client/engine-client.ts"
import { CliError, ifAnswered } from "../../client/errors.ts"
import { branchOf } from "../../client/interruptible.ts"
import { awaitImport, findVolume } from "../../client/volumes.ts"
import type { SavedCopy } from "../../core/model/data/backup.ts"
import { replacedName, stagedName } from "../../core/model/data/volume-import.ts"
import { messageOf } from "../../core/thrown.ts"
import { stagingBase } from "../../nodes/protocol/backup.ts"
import type { RestoreStep } from "../../scheduler/data/backups/restore-plan.ts"
import type { Cli } from "../cli.ts"
import type { Manifest } from "./manifest.ts"
import type { Output } from "./output.ts"

/** An archive, with what the plan says about it. */
export interface PlannedArchive {
  readonly archive: Manifest["Archives"][number]
  readonly step: RestoreStep
}

export interface InstallerOptions {
  readonly folder: string
  readonly BackupAt: number
  readonly output: Output
  readonly signal: AbortSignal
}

export class Installer {
  readonly #cli: Cli
  readonly #options: InstallerOptions
  /** The queue of installations. They run one at a time, because each decides from where the tasks are at that moment. */
  #queue: Promise<unknown> = Promise.resolve()

  constructor(cli: Cli, options: InstallerOptions) {
    this.#cli = cli
    this.#options = options
  }

  /**
   * Restores archives that belong together on one node. Nothing changes until all of them are unpacked there. Returns
   * where the earlier files of each are now, or "" if there were none.
   */
  async restore(batch: ReadonlyArray<PlannedArchive>): Promise<ReadonlyArray<string>> {
    const { BackupAt, signal } = this.#options
    const NodeID = batch[0]?.step.NodeID ?? ""
    const Staged: Array<{ readonly Archive: SavedCopy; readonly ID: string; readonly Volume: string }> = []
    for (const planned of batch) Staged.push({ Archive: planned.archive, ...(await this.#upload(planned)) })

    const installed = this.#queue.then(() => {
      signal.throwIfAborted()
      return api.installArchives(this.#cli.engine, { BackupAt, NodeID, Staged })
    })
    this.#queue = Promise.allSettled([installed])
    const { SetAside } = await installed

    const asides: Array<string> = []
    for (const { Archive, ID } of Staged) {
      const imported = Archive.Scope === "cluster" ? await awaitImport(this.#cli, Archive.Name, ID) : undefined
      asides.push(imported?.LastImport?.SetAside ?? SetAside[Archive.File] ?? "")
    }
    return asides
  }

  /** Removes the staged volumes that a failed or interrupted restore has left for these archives. */
  async removeStaged(planned: ReadonlyArray<PlannedArchive>): Promise<void> {
    const { engine } = this.#cli
    for (const nodeId of new Set(planned.flatMap(({ step }) => step.NodeID ?? []))) {
      const bases = new Set(planned.map(({ step }) => stagingBase(step.Name)))
      for (const { Name } of (await ifAnswered(api.listNodeVolumes(engine, nodeId))) ?? []) {
        if (!/\.import-[0-9a-f]{8}$/.test(Name) || !bases.has(replacedName(Name))) continue
        const { Import } = (await findVolume(this.#cli, replacedName(Name))) ?? {}
        if (Import === undefined || stagedName(replacedName(Name), Import.ID) !== Name)
          await ifAnswered(engine.delete(at("drydock/nodes", nodeId, at("volumes", Name))))
      }
    }
  }

  async #upload({
    archive: { File },
    step,
  }: PlannedArchive): Promise<{ readonly ID: string; readonly Volume: string }> {
    const { folder, output, signal } = this.#options
    const file = await open(resolve(this.#cli.cwd, folder, File)).catch((error: unknown) => {
      throw new CliError(`cannot read ${File}: ${messageOf(error)}`)
    })
    async function* counted(): AsyncGenerator<Uint8Array> {
      for await (const bytes of file.createReadStream({ autoClose: false })) {
        output.advance(bytes.length)
        yield bytes
      }
    }
    try {
      if (!(await file.stat()).isFile()) throw new CliError(`${File} is not a regular file`)
      const body = Readable.from(counted(), { objectMode: false })
      return await api.stageArchive(this.#cli.engine, {
        query: { node: step.NodeID, name: step.Name },
        body,
        signal: branchOf(signal),
      })
    } catch (error) {
      throw new CliError(messageOf(error).replace(/^.*nothing was imported from the archive, because it/, File))
    } finally {
      await file.close()
    }
  }
}
