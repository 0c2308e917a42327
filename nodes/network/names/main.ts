// The DNS server. It is a separate process, so that containers can resolve names while the daemon is stopped, paused or
// busy. Arguments: the socket at which daemons connect, and their data directory.

import { existsSync, rmSync, statSync } from "node:fs"
import { createServer, type Socket } from "node:net"
import { createInterface } from "node:readline"
import { setFlagsFromString } from "node:v8"
import { jsonOr } from "../../../core/unexpected.ts"
import { drydockVersion } from "../../../core/version.ts"
import { reportConnectionError } from "../connection-errors.ts"
import { serveNames } from "./name-server.ts"
import { NameState } from "./name-state.ts"
import { answerNames } from "./names.ts"
import type { Greeting, NameServerMessage } from "./protocol.ts"
import { openSockets } from "./sockets.ts"

const check_ms = 10_000

const [socketPath = "", dataDir = ""] = process.argv.slice(2)
const { sockets, namespace } = await openSockets().catch((error: Error) => {
  process.stderr.write(error.message)
  process.exit(1)
})
const state = new NameState()
serveNames(sockets, answerNames(state))

let daemon: Socket | undefined
let ownSocket = ""

/**
 * Identifies the socket's file, because another file at the path belongs to a successor. The inode number is not
 * enough, as it is reused.
 */
function socketIdentity(): string {
  const file = statSync(socketPath, { throwIfNoEntry: false })
  return file ? `${file.ino} ${file.mtimeMs}` : ""
}

function exit(): never {
  if (socketIdentity() === ownSocket) rmSync(socketPath, { force: true })
  process.exit(0)
}

function exitIfUseless(): void {
  if (daemon !== undefined) return
  if (state.networks.length === 0 || !existsSync(dataDir) || socketIdentity() !== ownSocket) exit()
}

function accept(socket: Socket): void {
  const earlier = daemon
  daemon = socket
  earlier?.destroy()
  // Containers that exited while no daemon was running were never reported, so they are found by their processes.
  state.forgetContainers(({ pid }) => !existsSync(`/proc/${pid}`))
  const greeting: Greeting = { release: drydockVersion, namespace, networks: state.networks }
  socket.write(`${JSON.stringify(greeting)}\n`)
  const lines = createInterface({ input: socket })
  lines.on("error", reportConnectionError)
  lines.on("line", (line) => {
    const message = parseMessage(line)
    if (message?.type === "exit") exit()
    if (message) state.receive(message)
  })
  socket.on("error", reportConnectionError)
  socket.on("close", () => {
    if (daemon !== socket) return
    daemon = undefined
    exitIfUseless()
  })
}

/** Parses a line. The last one from a daemon that was killed may be incomplete. */
function parseMessage(line: string): NameServerMessage | undefined {
  return jsonOr(line) as NameServerMessage | undefined
}

rmSync(socketPath, { force: true })
// The daemon closes these pipes once the server is ready, so later writes may fail.
for (const stream of [process.stdout, process.stderr]) stream.on("error", reportConnectionError)
createServer(accept).listen(socketPath, () => {
  ownSocket = socketIdentity()
  process.stdout.write("ready\n")
  // This keeps the young generation small. Any flag makes Node discard the compiled code of its own modules, so on
  // the command line it would slow down the start, for which containers wait.
  setFlagsFromString("--semi-space-growth-factor=1")
  setInterval(exitIfUseless, check_ms)
})
