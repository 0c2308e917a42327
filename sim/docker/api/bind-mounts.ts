import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import type { Mount } from "../../../core/model/container-spec.ts"
import { dirname } from "../files/paths.ts"
import { hostFilePieces, readHostFolder } from "./host-folders.ts"
import type { LocalEngine } from "./local-engine.ts"

interface HostFiles {
  readonly files: Readonly<Record<string, string>>
  readonly missing: string | undefined
  /** For each mount that was not copied whole, by its source: the first path that there was no room for. */
  readonly incomplete: ReadonlyMap<string, string>
}

/**
 * Copies the real host's folders for bind mounts, as they are now and up to a size limit. What containers write there
 * stays in the simulation.
 */
export function hostFoldersOf(mounts: ReadonlyArray<Mount>): HostFiles {
  const files: Record<string, string> = {}
  const incomplete = new Map<string, string>()
  let missing: string | undefined
  for (const { Type, Source, BindOptions } of mounts) {
    if (Type !== "bind" || !Source) continue
    const archive = readHostFolder(Source, (path) => incomplete.set(Source, incomplete.get(Source) ?? path))
    if (archive !== undefined) files[Source] = archive
    else if (!BindOptions?.CreateMountpoint && !Source.endsWith(".sock")) missing ??= Source
  }
  return { files, missing, incomplete }
}

/**
 * Warnings that bind mounts are copies, which matters to a user who edits a mounted file or looks for what a container
 * has written. Sockets and Compose's secrets are left out.
 */
export const copyWarnings = (mounts: ReadonlyArray<Mount>): ReadonlyArray<string> =>
  mounts
    .filter(({ Type, Source }) => Type === "bind" && Source && !Source.endsWith(".sock"))
    .filter(({ Target }) => !Target?.startsWith("/run/secrets/"))
    .map(({ Target, ReadOnly }) => {
      const writes = ReadOnly ? "" : ", and what the container writes there stays in the simulation"
      return `the bind mount at ${Target} is a copy: later changes on your machine are not simulated${writes}`
    })

/** Fills the large files that are mounted individually. Returns warnings about what is still missing. */
export const completeMounts = Effect.fnUntraced(function* (engine: LocalEngine, incomplete: HostFiles["incomplete"]) {
  const warnings: Array<string> = []
  for (const [source, first] of incomplete)
    if (!(yield* Effect.isSuccess(fill(engine, source))))
      warnings.push(
        `${first} is not copied whole: a simulated host takes 8 MB in 2,000 files of a folder, or one file of 64 MB`,
      )
  return warnings
})

const fill = Effect.fnUntraced(function* (engine: LocalEngine, source: string) {
  const pieces = (yield* Effect.try(() => hostFilePieces(source)))?.[Symbol.iterator]()
  if (pieces === undefined) return yield* Effect.fail("no room")
  for (;;) {
    const piece = yield* Effect.try(() => pieces.next())
    if (piece.done) return
    const request = { op: "extract", path: dirname(source) } as const
    if (Result.isFailure(yield* engine.request({ ...request, archive: piece.value, appends: true }))) {
      // A partial file would only take the room of later mounts.
      yield* engine.request({ ...request, archive: readHostFolder(source) ?? "" })
      return yield* Effect.fail("no room")
    }
    yield* Effect.yieldNow
  }
})
