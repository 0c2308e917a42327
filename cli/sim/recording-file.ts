import { closeSync, openSync, writeFileSync } from "node:fs"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import { CliError } from "../../client/errors.ts"

/**
 * A new file that records a session until the scope ends. Each input is written before it is applied, so that a killed
 * process loses nothing it has answered. Only the owner can read the file, because it contains secrets.
 */
export const recordingFile = Effect.fnUntraced(function* (path: string) {
  const broken = yield* Deferred.make<never, CliError>()
  const file = yield* Effect.acquireRelease(
    Effect.try({ try: () => openSync(path, "ax", 0o600), catch: (error) => cannotCreate(path, error) }),
    (fd) => Effect.sync(() => closeSync(fd)),
  )
  let isBroken = false
  return {
    /** Appends a line. Returns false if the file cannot be written. */
    write: (line: string): boolean => {
      // After a failed write, the file may end in half a line, so nothing can follow.
      if (isBroken) return false
      try {
        writeFileSync(file, line)
        return true
      } catch (error) {
        isBroken = true
        const failure = new CliError(`recording failed: write ${path}: ${codeOf(error)}`)
        Deferred.doneUnsafe(broken, Effect.fail(failure))
        return false
      }
    },
    /** An effect that fails as soon as a write fails. */
    broken: Deferred.await(broken),
    /** An effect that fails if a write has failed, and succeeds otherwise. */
    ifBroken: Effect.flatMap(Deferred.isDone(broken), (isDone) => (isDone ? Deferred.await(broken) : Effect.void)),
  }
})

function cannotCreate(path: string, error: unknown): CliError {
  const code = codeOf(error)
  if (code !== "EEXIST") return new CliError(`cannot record to ${path}: ${code}`)
  return new CliError(`${path} already exists: a recording needs a new file`)
}

const codeOf = (error: unknown): string => {
  if (!(error instanceof Error)) return String(error)
  return "code" in error && typeof error.code === "string" ? error.code : error.message
}
