// Reads what a task has written outside its mounts. Its image may have no shell, so its node looks at the files.

import * as api from "../api/index.ts"
import type { Engine } from "../engine-client.ts"
import { CliError } from "../errors.ts"
import type { ContainerMachines } from "./machines.ts"
import { describeFilesScript, nodeProgram } from "./scripts.ts"

interface Described {
  readonly path: string
  /** For a folder: the number of its entries, without hidden ones such as .gitkeep. */
  readonly entries?: number
  readonly size_bytes: number
  readonly modifiedAt: number
  /** The first bytes of a file, as one character each. */
  readonly head: string
}

export interface WrittenFile extends Omit<Described, "modifiedAt"> {
  /** Whether the image does not have the file. */
  readonly isNew: boolean
}

/** How many paths are read at most. Those nearest to the root come first. */
const paths_max = 10_000
const pathsPerCommand = 1_000

const [added, deleted] = [1, 2]

/** The regular files that a container has written, and their folders. `engine` is the engine of `node`. */
export async function readWrittenFiles(
  { machines, node, engine }: { machines: ContainerMachines; node: string; engine: Engine },
  container: string,
  isWanted: (path: string) => boolean,
): Promise<ReadonlyArray<WrittenFile>> {
  const { Pid, StartedAt } = (await api.inspectContainer(engine, container)).State
  const changes = (await api.listFileChanges(engine, container)).filter(({ Kind }) => Kind !== deleted)
  const kinds = new Map(changes.map(({ Path, Kind }) => [Path, Kind]))
  const paths = [...kinds.keys()]
    .filter(isWanted)
    .sort((a, b) => a.split("/").length - b.split("/").length)
    .slice(0, paths_max)

  const files: Array<WrittenFile> = []
  while (paths.length > 0) {
    const command = [nodeProgram, "--eval", describeFilesScript, String(Pid), ...paths.splice(0, pathsPerCommand)]
    const { code, output } = await machines.run(await machines.find(node), ...command)
    if (code !== 0) throw new CliError(`cannot read the files of a container on ${node}: ${output}`)
    const described: ReadonlyArray<Described> = JSON.parse(output)
    for (const { modifiedAt, ...file } of described) {
      const isNew = kinds.get(file.path) === added
      // Skip unmodified files: the engine also lists a file of the image if only its owner has changed.
      if (isNew || file.entries !== undefined || modifiedAt >= Date.parse(StartedAt)) files.push({ ...file, isNew })
    }
  }
  return files
}
