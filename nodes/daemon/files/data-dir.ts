import { createHash } from "node:crypto"
import { chmodSync, existsSync, mkdirSync, rmSync } from "node:fs"
import { connect, createServer } from "node:net"
import { constants, tmpdir } from "node:os"
import { dirname, join, resolve } from "node:path"
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import type * as Scope from "effect/Scope"
import { messageOf } from "../../../core/thrown.ts"
import { drydockVersion } from "../../../core/version.ts"
import { removeStale, socketPathBytes_max } from "../api/listen.ts"
import { checkChunkFormat } from "../shipping/chunk-folder.ts"
import { readPrivateFile, writePrivateFile } from "./private-file.ts"

export class DataDirError extends Schema.TaggedError<DataDirError>()("DataDirError", { message: Schema.String }) {}

/**
 * Format of the whole folder, in `version.json`. An earlier release refuses a folder with a later format before it has
 * touched anything. The manager's store and the chunk folder are versioned separately.
 */
const format = 1
const Version = Schema.Struct({ format: Schema.Number, release: Schema.String })

/**
 * Creates the data folder and locks it until the scope ends. The lock is a socket on which this process listens, so it
 * is released however the process ends.
 */
export const holdDataDir: (path: string) => Effect.Effect<void, DataDirError, Scope.Scope> = Effect.fnUntraced(
  function* (path) {
    yield* Effect.try({
      try: () => makeFolder(path),
      catch: (error) => new DataDirError({ message: `cannot create the data directory: ${messageOf(error)}` }),
    })
    const socketPath = socketIn(path, "lock.sock")
    const taken = new DataDirError({ message: `another drydock daemon is using the data directory ${path}` })
    yield* Effect.mapError(removeStale(socketPath), (error) => (error.isTaken ? taken : refused(path, error.message)))
    yield* Effect.acquireRelease(
      Effect.callback<ReturnType<typeof createServer>, DataDirError>((resume) => {
        const server = createServer((socket) => socket.destroy())
        server.on("error", (error) => resume(Effect.fail(refused(path, error.message))))
        server.listen(socketPath, () => resume(Effect.succeed(server)))
      }),
      (server) =>
        Effect.sync(() => {
          server.close()
          rmSync(socketPath, { force: true })
        }),
    )
    yield* Effect.try({ try: () => claim(path), catch: (error) => refused(path, messageOf(error)) })
    if (!existsSync(join(path, "node.json")) && existsSync(join(path, "manager.db"))) {
      return yield* new DataDirError({
        message:
          `${path}/manager.db has a manager's state, but node.json, which has the node's identity and the database's key, is missing. ` +
          "Restore node.json from a copy. If you have none, move manager.db* elsewhere and join the swarm again",
      })
    }
  },
)

const refused = (path: string, reason: string): DataDirError =>
  new DataDirError({ message: `cannot use the data directory ${path}: ${reason}` })

/**
 * Records which release uses the folder from now on. The file is written at every start, so that a folder that is not
 * writable is refused at once.
 */
function claim(folder: string): void {
  const path = join(folder, "version.json")
  const before = readPrivateFile(
    path,
    { format, schema: Version },
    "Remove it: each of the other files records its own format",
  )
  checkChunkFormat(join(folder, "shipped"))
  try {
    writePrivateFile(path, `${JSON.stringify({ format, release: drydockVersion })}\n`)
  } catch (error) {
    // A node with a full disk must start, or it could not be drained. Only the format has to be right.
    if (before?.format !== format || !isDiskFull(error)) throw error
  }
}

const isDiskFull = (error: unknown): boolean =>
  error instanceof Error &&
  "errno" in error &&
  [constants.errno.ENOSPC, constants.errno.EDQUOT].includes(-Number(error.errno))

/** Whether a daemon holds the lock of this data folder. */
export const isDataDirHeld = (path: string): Effect.Effect<boolean> =>
  Effect.callback((resume) => {
    const socket = connect(socketIn(path, "lock.sock"), () => {
      socket.destroy()
      resume(Effect.succeed(true))
    })
    socket.on("error", () => resume(Effect.succeed(false)))
  })

/**
 * The path of a socket in a folder. If it is too long for a socket address, the result is a path in the temporary
 * folder, derived from its hash.
 */
export function socketIn(folder: string, name: string): string {
  const path = join(resolve(folder), name)
  if (Buffer.byteLength(path) <= socketPathBytes_max) return path
  return join(tmpdir(), `drydock-${createHash("sha256").update(path).digest("hex").slice(0, 32)}.sock`)
}

/**
 * Makes the folder of the API socket that tasks mount, and returns the socket's path; undefined if that is too long for
 * one.
 */
export function prepareTaskSocket(dataDir: string): string | undefined {
  const path = resolve(dataDir, "api", "docker.sock")
  if (Buffer.byteLength(path) > socketPathBytes_max) return undefined
  makeFolder(dirname(path))
  // Tasks run as any user. The socket's own mode decides who may use it.
  chmodSync(dirname(path), 0o711)
  return path
}

/** Creates a folder and its missing parents. Node's recursive mkdir never returns for some paths (/proc). */
export function makeFolder(path: string): void {
  if (existsSync(path)) return
  const above = dirname(path)
  if (above !== path) makeFolder(above)
  mkdirSync(path, { mode: 0o700 })
}
