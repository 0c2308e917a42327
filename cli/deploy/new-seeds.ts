import { Readable } from "node:stream"
import { filesFolder } from "../../core/model/project-files.ts"
import { pack, unpack } from "../../core/tar/tar.ts"
import type { Cli } from "../cli.ts"
import { importArchive } from "../volume/imports.ts"
import type { PlannedPaths } from "./paths.ts"

/** No task creates a volume whose data is lost, so its new seed is imported before the release. */
export async function importNewSeeds(cli: Cli, { contents, lostVolumes }: PlannedPaths): Promise<void> {
  for (const [path, { tar }] of contents) {
    const volume = lostVolumes.get(path)
    if (volume === undefined) continue
    const archive = pack(unpack(tar).map(([name, entry]) => [`.${name.slice(filesFolder.length)}`, entry]))
    cli.out(await importArchive(cli, volume, Readable.from([archive])))
  }
}
