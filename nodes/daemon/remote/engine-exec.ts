import { type Duplex, PassThrough } from "node:stream"
import { setTimeout as delay } from "node:timers/promises"
import * as Result from "effect/Result"
import { disconnected, reporting, reportUnless } from "../../../core/unexpected.ts"
import { taskIdLabel } from "../../agent/container-request.ts"
import {
  type ArchiveStart,
  type ExecStart,
  endSession,
  errorFrame,
  forSimulatedEngine,
  readStart,
  type TaskPlace,
} from "../../api/drydock/task-exec.ts"
import { objectAt } from "../../api/http/json.ts"
import { type ApiRequest, hijack, open, StatusError, send, type UnixAddress } from "../../engine/client/client.ts"
import type { ContainerInspect } from "../../engine/docker/api-types.ts"
import { type ExecFrame, ExecFrameReader, encodeExecFrame } from "../../protocol/exec-session.ts"
import { engineUnreachable } from "../engine/engine-client.ts"
import { connectToContainer } from "./task-port.ts"

/**
 * How many times a command is inspected for its exit code. An engine may close a command's output shortly before it
 * records the code.
 */
const exitChecks_max = 40
const exitCheck_ms = 50

interface TaskEngine {
  readonly address: UnixAddress
  readonly isSimulated?: true
}

/** Runs a command in a task of this node, for the client at the other end of `stream`. Never rejects. */
export const serveExecSession = (engine: TaskEngine, task: Omit<TaskPlace, "nodeId">, stream: Duplex): Promise<void> =>
  new ExecSession(engine, stream).serve(task)

class ExecSession {
  readonly #engine: UnixAddress
  readonly #isSimulated: boolean
  readonly #client: Duplex
  readonly #clientGone = new AbortController()
  /** The engine's path and the connection for the session's command. Undefined until the command runs. */
  #exec: { readonly path: string; readonly socket: Duplex; readonly readsInput: boolean } | undefined

  constructor(engine: TaskEngine, client: Duplex) {
    this.#engine = engine.address
    this.#isSimulated = engine.isSimulated === true
    this.#client = client
    client.once("close", () => {
      this.#clientGone.abort()
      this.#exec?.socket.destroy()
    })
  }

  async serve(task: Omit<TaskPlace, "nodeId">): Promise<void> {
    const reader = new ExecFrameReader()
    let isFirst = true
    try {
      // Each frame is handled before the next is read, so a command that does not read its input slows the client down.
      for await (const chunk of this.#client) {
        for (const frame of reader.push(chunk)) {
          if (isFirst) await this.#start(task, frame).catch((error: unknown) => this.#fail(error))
          else await this.#receive(frame)
          isFirst = false
        }
      }
    } catch (error) {
      // The client is gone. As with `docker exec`, the command keeps running and its input is closed.
      reportUnless("the input of an exec session has broken off", error, ...disconnected)
    }
    this.#client.destroy()
  }

  async #start({ taskId, containerId: known }: Omit<TaskPlace, "nodeId">, frame: ExecFrame): Promise<void> {
    const read = readStart(frame)
    if (Result.isFailure(read)) return endSession(this.#client, errorFrame(read.failure))
    const start = this.#isSimulated ? forSimulatedEngine(read.success) : read.success
    const containerId = known ?? (await this.#findContainer(taskId))
    const container: ContainerInspect = Object(await this.#call({ path: `/containers/${containerId}/json` }))
    // Managers may reach only tasks, not the other containers of a host.
    if (objectAt(objectAt(container.Config).Labels)[taskIdLabel] !== taskId)
      return endSession(this.#client, errorFrame({ message: `container ${containerId} is not task ${taskId}` }))
    if (start.Forward) return this.#forward(container, start.Forward)
    if (start.Archive) return this.#copy(`/containers/${containerId}`, start.Archive)
    if (start.Attach) return this.#attach(`/containers/${containerId}`, start)

    const { Detach = false, ...request } = start
    const { Tty = false, ConsoleSize } = request
    const readsInput = request.AttachStdin === true && !Detach
    const body = { ...request, AttachStdin: readsInput, AttachStdout: !Detach, AttachStderr: !Detach }
    const { Id } = await this.#call({ method: "POST", path: `/containers/${containerId}/exec`, body })
    const path = `/exec/${Id}`
    const starting: ApiRequest = { method: "POST", path: `${path}/start`, body: { Detach, Tty, ConsoleSize } }
    if (Detach) {
      await this.#call(starting)
      return endSession(this.#client, { type: "exit", code: 0 })
    }
    this.#converse(path, await hijack(this.#engine, starting), start)
  }

  async #findContainer(taskId: string): Promise<string> {
    const query = { all: true, filters: { label: [`${taskIdLabel}=${taskId}`] } }
    const { body } = await send(this.#engine, { path: "/containers/json", query })
    return String(objectAt(Array.isArray(body) ? body[0] : undefined).Id ?? taskId)
  }

  async #attach(path: string, start: ExecStart): Promise<void> {
    const query = { stream: true, stdin: start.AttachStdin, stdout: true, stderr: true }
    this.#converse(path, await hijack(this.#engine, { method: "POST", path: `${path}/attach`, query }), start)
  }

  async #forward(container: ContainerInspect, port: number): Promise<void> {
    const fail = ({ message }: Error): undefined => void endSession(this.#client, { type: "error", message })
    const socket = await connectToContainer(container, port).catch(fail)
    if (socket === undefined || !this.#begin(`/containers/${container.Id}`, socket.setNoDelay(), true)) return
    const relay = async (): Promise<void> => {
      for await (const data of socket) await write(this.#client, encodeExecFrame({ type: "stdout", data }))
      endSession(this.#client, { type: "exit", code: 0 })
    }
    relay().catch(fail)
  }

  #copy(path: string, { Method: method, Path, CopyUIDGID }: ArchiveStart): void {
    const body = method === "PUT" ? new PassThrough() : undefined
    if (body) this.#exec = { path, socket: body, readsInput: true }
    this.#client.write(encodeExecFrame({ type: "started" }))

    const print = (data: Buffer): Promise<void> => write(this.#client, encodeExecFrame({ type: "stdout", data }))
    const query = { path: Path, noOverwriteDirNonDir: true, copyUIDGID: CopyUIDGID }
    open(this.#engine, { method, path: `${path}/archive`, query, body, signal: this.#clientGone.signal })
      .then(async (response) => {
        if (method === "HEAD") await print(Buffer.from(String(response.headers["x-docker-container-path-stat"])))
        for await (const chunk of response) await print(chunk)
      })
      .catch((error: unknown) => {
        if (method !== "HEAD" || !(error instanceof StatusError) || error.status !== 404) this.#fail(error)
      })
      .finally(() => {
        body?.destroy()
        endSession(this.#client, { type: "exit", code: 0 })
      })
  }

  /**
   * Starts the session. `path` is that of the exec or the container whose streams the socket carries. Returns false if
   * the client has left.
   */
  #begin(path: string, socket: Duplex, readsInput: boolean): boolean {
    socket.on("error", () => undefined)
    if (this.#client.destroyed) {
      socket.destroy()
      return false
    }
    this.#exec = { path, socket, readsInput }
    this.#client.write(encodeExecFrame({ type: "started" }))
    return true
  }

  #converse(path: string, socket: Duplex, start: ExecStart): void {
    if (!this.#begin(path, socket, start.AttachStdin === true)) return
    this.#relayOutput(socket, start)
      // A container may close its output long before it exits.
      .then(() => (start.Attach ? this.#call({ method: "POST", path: `${path}/wait` }) : undefined))
      .then(() => this.#outcome(path))
      .then(
        (last) => endSession(this.#client, last),
        (error: unknown) => this.#fail(error),
      )
  }

  async #receive(frame: ExecFrame): Promise<void> {
    if (this.#exec === undefined || this.#exec.socket.destroyed) return
    const { path, socket, readsInput } = this.#exec
    if (frame.type === "resize") {
      const query = { h: frame.rows, w: frame.columns }
      // A command that has just exited has no terminal any more.
      await this.#call({ method: "POST", path: `${path}/resize`, query }).catch(
        reporting("cannot resize a terminal", 404, 409, /not running|stopped|not found/),
      )
    } else if (frame.type === "stdin") {
      if (readsInput) await write(socket, frame.data)
    } else if (frame.type === "stdin-end") {
      if (readsInput) socket.end()
    } else {
      const message = frame.type === "error" ? frame.message : `unexpected ${frame.type} frame in an exec session`
      endSession(this.#client, errorFrame({ message }))
      socket.destroy()
    }
  }

  async #relayOutput(socket: Duplex, { Tty }: ExecStart): Promise<void> {
    const reader = new ExecFrameReader()
    const relay = async (data: Buffer): Promise<void> => {
      const frames: ReadonlyArray<ExecFrame> = Tty ? [{ type: "stdout", data }] : reader.push(data)
      await write(this.#client, Buffer.concat(frames.map(encodeExecFrame)))
    }
    try {
      for await (const chunk of socket) await relay(chunk)
    } catch (error) {
      // An engine that closes the connection with unread input resets it. All output has arrived by then.
      if (!(error instanceof Error && "code" in error && error.code === "ECONNRESET")) throw error
      for (let rest = socket.read(); rest !== null; rest = socket.read()) await relay(rest)
    }
    if (!reader.isAtBoundary) throw new Error("the command's output was cut off")
  }

  async #outcome(path: string): Promise<ExecFrame> {
    for (let checks = 0; checks < exitChecks_max; checks++) {
      const inspected = await this.#call({ path: `${path}/json` })
      const { Running, ExitCode } = objectAt(inspected.State ?? inspected)
      if (Running === false && typeof ExitCode === "number") return { type: "exit", code: ExitCode & 255 }
      await delay(exitCheck_ms)
    }
    return { type: "error", message: "detached before the command exited: it is still running" }
  }

  async #call(request: ApiRequest): Promise<Readonly<Record<string, unknown>>> {
    return objectAt((await send(this.#engine, { ...request, signal: this.#clientGone.signal })).body)
  }

  #fail(error: unknown): void {
    endSession(this.#client, errorFrame(error instanceof StatusError ? error : engineUnreachable(this.#engine, error)))
  }
}

/** Resolves when the stream can take more, or is closed. */
function write(stream: Duplex, bytes: Uint8Array): Promise<void> {
  return new Promise((resolve) => {
    if (!stream.writable || stream.write(bytes)) return resolve()
    const done = (): void => {
      stream.off("drain", done).off("close", done)
      resolve()
    }
    stream.on("drain", done).on("close", done)
  })
}
