import { type ChildProcess, spawn } from "node:child_process"
import { Duplex } from "node:stream"
import { fileURLToPath } from "node:url"
import { openWindow } from "../../transport/connection/stream.ts"
import { joinStreams } from "../../transport/join-streams.ts"
import { type CopierReply, type CopierRequest, streamDescriptor } from "./protocol.ts"

/** A child process with one end of a copy, connected to a stream to the other node. */
export class CopierProcess {
  readonly #child: ChildProcess
  readonly #stream: Duplex
  readonly #exited: Promise<void>
  #onReply: ((reply: CopierReply) => void) | undefined
  #hasFailed = false

  constructor(stream: Duplex) {
    const program = fileURLToPath(new URL("./main.js", import.meta.url))
    // The copier must not outlive a daemon that is killed, because the next daemon starts another on the same folder.
    const args = ["--pdeathsig", "KILL", process.execPath, program]
    const child = spawn("setpriv", args, { stdio: ["ignore", "ignore", "inherit", "pipe", "ipc"] })
    this.#child = child
    this.#stream = stream
    const socket = child.stdio[streamDescriptor]
    openWindow(stream)
    if (socket instanceof Duplex) joinStreams(stream, socket)
    if (stream.destroyed) socket?.destroy()
    child.on("message", (reply: CopierReply) => this.#receive(reply))
    this.#exited = new Promise((resolve) => {
      const end = (error: string): void => {
        this.#receive({ type: "failed", error, isLost: false })
        resolve()
      }
      child.on("error", ({ message }) => child.pid === undefined && end(`the copier did not start: ${message}`))
      child.once("close", (code, signal) => end(`the copier exited with ${signal ?? `code ${code}`}`))
    })
  }

  /** Whether the process can take another request. */
  get isUsable(): boolean {
    return !this.#hasFailed && !this.#stream.destroyed
  }

  request(request: CopierRequest, onReply: (reply: CopierReply) => void): void {
    this.#onReply = onReply
    this.#child.send(request, () => undefined)
  }

  /** Kills the process, and resolves when it has exited. No more replies arrive. */
  stop(): Promise<void> {
    this.#onReply = undefined
    this.#child.kill("SIGKILL")
    this.#stream.destroy()
    return this.#exited
  }

  #receive(reply: CopierReply): void {
    const onReply = this.#onReply
    if (reply.type !== "progress") this.#onReply = undefined
    this.#hasFailed ||= reply.type === "failed"
    onReply?.(reply)
  }
}
