import * as Result from "effect/Result"
import { placeOf } from "../../compose/convert/context.ts"
import { nodeAt } from "../../compose/document.ts"
import type { ComposeError, SourceLocation } from "../../compose/errors.ts"
import { type LoadedProject, loadProject, type ProjectInput } from "../../compose/spec/load.ts"
import type { Mount } from "../../compose/spec/types.ts"
import { isAbsolute } from "../../core/platform/path.ts"

/** A bind mount, with its place in the project. */
export interface Bind {
  readonly service: string
  readonly index: number
  readonly mount: Mount
  /** Absolute. */
  readonly source: string
  /** The file names it relative to the project. Any other path means that of the node. */
  readonly isOfProject: boolean
}

export interface DeployableProject extends LoadedProject {
  readonly binds: ReadonlyArray<Bind>
}

export type KeyPath = ReadonlyArray<string | number>

const locate = ({ root }: LoadedProject, path: KeyPath): SourceLocation =>
  placeOf([{ file: "-", lines: [], root }], path)

export const refusalAt = (loaded: LoadedProject, path: KeyPath, message: string, hint: string): ComposeError => ({
  kind: "conversion",
  message,
  hint,
  location: locate(loaded, path),
})

/** Loads a project as docker compose does, and finds out which of its bind mounts are its own files. */
export const loadDeployable = (input: ProjectInput): Result.Result<DeployableProject, ReadonlyArray<ComposeError>> =>
  Result.map(loadProject(input), (loaded) => {
    const binds = [...loaded.project.services].flatMap(([service, { volumes = [] }]) =>
      volumes.flatMap((mount, index) => {
        const { type, source } = mount
        if (type !== "bind" || source === undefined) return []
        const path = ["services", service, "volumes", index, "source"]
        const node = nodeAt(loaded.root, path)
        const written = String((node?.kind === "scalar" && node.written) || source)
        const line = locate(loaded, path).source
        return { service, index, mount, source, isOfProject: isRelative(written, line) }
      }),
    )
    return { ...loaded, binds }
  })

function isRelative(written: string, line: string): boolean {
  if (written.startsWith("~")) return false
  if (!isAbsolute(written)) return true
  // Variables have been replaced by now. Only the line shows that a path began with $PWD.
  const code = line.replace(/\s#.*/, "")
  return !code.includes(written) && /\$\{?PWD\b/.test(code)
}
