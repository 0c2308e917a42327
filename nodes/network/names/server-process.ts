import { spawn } from "node:child_process"
import { createHash, randomBytes } from "node:crypto"
import { existsSync, mkdirSync } from "node:fs"
import { connect, type Socket } from "node:net"
import { dirname, resolve } from "node:path"
import { fileURLToPath } from "node:url"
import * as Effect from "effect/Effect"
import { disconnected, reporting } from "../../../core/unexpected.ts"
import { HostNetworkError } from "../driver/commands.ts"
import type { Greeting } from "./protocol.ts"

/** A connection to the process of a name server. */
export interface ServerConnection extends Greeting {
  readonly socket: Socket
}

/** After this long a server counts as hung, and is replaced. */
const answer_ms = 20_000

/**
 * The path of the server's socket. It is outside the data directory, because the server keeps running while that is
 * backed up.
 */
export const nameServerSocket = (dataDir: string): string =>
  `/run/drydock/names/${createHash("sha256").update(resolve(dataDir)).digest("hex").slice(0, 16)}.sock`

/** Connects to the server of a data directory; undefined if none runs. */
export const connectToServer = (dataDir: string): Effect.Effect<ServerConnection | undefined> =>
  Effect.callback((resume) => {
    const socket = connect(nameServerSocket(dataDir))
    let text = ""
    socket.setEncoding("utf8")
    socket.setTimeout(answer_ms, () => socket.destroy())
    socket.on("error", reporting("cannot reach the DNS server", "ENOENT", ...disconnected))
    socket.on("close", () => resume(Effect.succeed(undefined)))
    socket.on("data", (chunk) => {
      text += chunk
      if (!text.endsWith("\n")) return
      socket.setTimeout(0)
      const greeting: Greeting = JSON.parse(text)
      resume(Effect.succeed({ ...greeting, socket }))
    })
    return Effect.sync(() => socket.destroy())
  })

/** Starts a server that outlives this process, and connects to it. */
export function startServer(
  dataDir: string,
  warn: (message: string) => void,
): Effect.Effect<ServerConnection, HostNetworkError> {
  const program = fileURLToPath(new URL("./main.js", import.meta.url))
  const command = [process.execPath, program, nameServerSocket(dataDir), resolve(dataDir)]
  const started = isSystemdUnit()
    ? Effect.catch(launch(dataDir, [...ownScope(), ...command]), ({ message }) => {
        warn(`the DNS server has no systemd scope, so it stops with the daemon: ${message}`)
        return launch(dataDir, command)
      })
    : launch(dataDir, command)
  return Effect.flatMap(Effect.andThen(started, connectToServer(dataDir)), (connection) =>
    connection ? Effect.succeed(connection) : Effect.fail(failure("it does not answer")),
  )
}

const isSystemdUnit = (): boolean => process.env.INVOCATION_ID !== undefined && existsSync("/run/systemd/system")

/**
 * The command that starts the server in a systemd scope of its own, because systemd kills all processes of a unit that
 * stops. The name is random because a predecessor may still be exiting.
 */
const ownScope = (): ReadonlyArray<string> => [
  "systemd-run",
  "--scope",
  "--quiet",
  "--collect",
  `--unit=drydock-names-${randomBytes(4).toString("hex")}`,
  // Units stop in reverse order, so containers can resolve names until the engine has stopped them.
  "--property=Before=docker.service",
  "--description=Drydock name server",
  "--",
]

const failure = (message: string): HostNetworkError => new HostNetworkError({ command: "name server", message })

/** Starts the server's process, and succeeds once it listens. */
const launch = (dataDir: string, [file = "", ...args]: ReadonlyArray<string>): Effect.Effect<void, HostNetworkError> =>
  Effect.callback<void, HostNetworkError>((resume) => {
    try {
      mkdirSync(dirname(nameServerSocket(dataDir)), { recursive: true, mode: 0o700 })
    } catch (error) {
      return resume(Effect.fail(failure(String(error))))
    }
    // The server needs no TLS. With extra certificates, Node parses all of its roots at the start, while containers
    // wait.
    const env = { ...process.env, NOTIFY_SOCKET: undefined, NODE_EXTRA_CA_CERTS: undefined }
    const child = spawn(file, args, { cwd: "/", env, detached: true, stdio: ["ignore", "pipe", "pipe"] })
    const hung = setTimeout(() => child.kill("SIGKILL"), 3 * answer_ms)
    let errors = ""
    const settle = (result: Effect.Effect<void, HostNetworkError>): void => {
      clearTimeout(hung)
      child.stdout.destroy()
      child.stderr.destroy()
      child.unref()
      resume(result)
    }
    child.stderr.on("data", (text) => {
      errors += text
    })
    child.stdout.once("data", () => settle(Effect.void))
    child.on("error", ({ message }) => settle(Effect.fail(failure(message))))
    child.on("close", (code) => settle(Effect.fail(failure(errors.trim() || `it exited with ${code}`))))
    // A server that gets no daemon exits by itself.
    return Effect.sync(() => settle(Effect.void))
  })
