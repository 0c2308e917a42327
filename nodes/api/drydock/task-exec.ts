import type { IncomingMessage } from "node:http"
import type { Duplex } from "node:stream"
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import { type Answer, type ApiError, apiError, refuse } from "../../../core/errors.ts"
import { oneOffLabel } from "../../../core/model/lifecycle.ts"
import { type ExecFrame, encodeExecFrame, simulatedNetcat } from "../../protocol/exec-session.ts"
import type { Gateway } from "../backend.ts"
import { ask } from "../control-request.ts"
import { decodeWith } from "../http/decode.ts"
import { objectAt } from "../http/json.ts"
import { splitVersion } from "../http/protocol-version.ts"
import { refuseUpgrade } from "../http/refuse-upgrade.ts"

/* POST /drydock/tasks/ID/exec, as far as daemons and simulated clusters share it. The frames are in protocol/exec-session.ts. */

const execPath = /^\/drydock\/tasks\/(\w+)\/exec$/

const taskIn = ({ url = "" }: IncomingMessage): string | undefined => execPath.exec(splitVersion(url).url)?.[1]

export const isTaskExec = (request: IncomingMessage): boolean =>
  request.method === "POST" && taskIn(request) !== undefined

/** Where a task runs. */
export interface TaskPlace {
  readonly taskId: string
  readonly nodeId: string
  /**
   * The task's container. Absent for a job of `compose run` that has not started, whose node then finds the container.
   */
  readonly containerId?: string | undefined
}

/** A request of `docker cp`. Archives travel as input and output. HEAD prints the path's status, if the path exists. */
const ArchiveStart = Schema.Struct({
  Method: Schema.Literals(["HEAD", "GET", "PUT"]),
  Path: Schema.String,
  CopyUIDGID: Schema.Boolean,
})

export type ArchiveStart = typeof ArchiveStart.Type

const ExecStart = Schema.Struct({
  Cmd: Schema.optionalKey(Schema.Array(Schema.String)),
  /**
   * `Attach`, `Archive` and `Forward` each replace the command. They attach to the container's main process, copy its
   * files, or connect to one of its TCP ports.
   */
  Attach: Schema.optionalKey(Schema.Boolean),
  Archive: Schema.optionalKey(ArchiveStart),
  Forward: Schema.optionalKey(Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 65_535 }))),
  Env: Schema.optionalKey(Schema.Array(Schema.String)),
  User: Schema.optionalKey(Schema.String),
  WorkingDir: Schema.optionalKey(Schema.String),
  Privileged: Schema.optionalKey(Schema.Boolean),
  Tty: Schema.optionalKey(Schema.Boolean),
  DetachKeys: Schema.optionalKey(Schema.String),
  AttachStdin: Schema.optionalKey(Schema.Boolean),
  Detach: Schema.optionalKey(Schema.Boolean),
  /** The terminal's size, as rows and columns. */
  ConsoleSize: Schema.optionalKey(Schema.Tuple([Schema.Int, Schema.Int])),
})

/**
 * The request that starts an exec session. It combines the fields of Docker's requests to create and to start an exec.
 */
export type ExecStart = typeof ExecStart.Type

export const forSimulatedEngine = (start: ExecStart): ExecStart =>
  start.Forward ? { Cmd: [simulatedNetcat, "127.0.0.1", `${start.Forward}`], AttachStdin: true } : start

const decodeStart = decodeWith(ExecStart)

export const readStart = (frame: ExecFrame | undefined): Answer<ExecStart> =>
  frame?.type === "start" ? decodeStart(frame.request) : refuse(400, "an exec session must begin with a start frame")

/**
 * Accepts or refuses a request for an exec session. It responds with 101 if this host is a manager and `connect`
 * reaches the task, or else with the error. Returns the result of `connect`, or undefined after an error.
 */
export const acceptTaskExec = <A>(
  gateway: Gateway,
  { request, socket, head }: { readonly request: IncomingMessage; readonly socket: Duplex; readonly head: Buffer },
  connect: (place: TaskPlace) => Effect.Effect<A, ApiError>,
): Effect.Effect<A | undefined> =>
  Effect.gen(function* () {
    socket.on("error", () => socket.destroy())
    if (request.headers["transfer-encoding"] !== undefined || Number(request.headers["content-length"] ?? 0) !== 0)
      return yield* Effect.fail(apiError(400, "this request has no body: send the command in a start frame"))
    const connection = yield* connect(yield* locateTask(gateway, taskIn(request) ?? ""))
    if (head.length > 0) socket.unshift(head)
    socket.write("HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n")
    return connection
  }).pipe(
    Effect.catch((error) =>
      Effect.as(
        Effect.sync(() => refuseUpgrade(socket.resume(), error)),
        undefined,
      ),
    ),
  )

export const locateTask = Effect.fnUntraced(function* (gateway: Gateway, name: string) {
  const task = objectAt(yield* ask(gateway, { op: "task.inspect", name }))
  const { State, ContainerStatus } = objectAt(task.Status)
  const { ContainerID } = objectAt(ContainerStatus)
  const place: TaskPlace = { taskId: String(task.ID), nodeId: String(task.NodeID) }
  if (State === "ready" && oneOffLabel in objectAt(objectAt(objectAt(task.Spec).ContainerSpec).Labels)) return place

  // A task is "starting" until its health check passes, which is when a shell in it helps most.
  if ((State !== "running" && State !== "starting") || !ContainerID)
    return yield* Effect.fail(apiError(409, `task ${name} is not running: its state is ${State}`))
  return { ...place, containerId: String(ContainerID) }
})

/** Sends the last frame. The client closes the connection: closing it here could discard output that is on its way. */
export function endSession(stream: Duplex, last: ExecFrame): void {
  if (stream.writable) stream.end(encodeExecFrame(last))
}

/** An error of the engine or the cluster, in the words of the docker CLI. */
export const errorFrame = ({ message }: Pick<ApiError, "message">): ExecFrame => ({
  type: "error",
  message: `Error response from daemon: ${message}`,
})
