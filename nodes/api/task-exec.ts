import type { IncomingMessage } from "node:http"
import type { Duplex } from "node:stream"
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import { type Answer, type ApiError, apiError, refuse } from "../../core/errors.ts"
import { type ExecFrame, encodeExecFrame } from "../protocol/exec-session.ts"
import type { Gateway } from "./backend.ts"
import { ask } from "./control-request.ts"
import { decodeWith } from "./decode.ts"
import { objectAt } from "./json.ts"
import { splitVersion } from "./protocol-version.ts"
import { refuseUpgrade } from "./refuse-upgrade.ts"

/* POST /drydock/tasks/ID/exec, as far as daemons and simulated clusters share it. The frames are in protocol/exec-session.ts. */

const execPath = /^\/drydock\/tasks\/(\w+)\/exec$/

const taskIn = ({ url = "" }: IncomingMessage): string | undefined => execPath.exec(splitVersion(url).url)?.[1]

export const isTaskExec = (request: IncomingMessage): boolean =>
  request.method === "POST" && taskIn(request) !== undefined

/** Where a task runs. */
export interface TaskPlace {
  readonly taskId: string
  readonly nodeId: string
  readonly containerId: string
}

const ExecStart = Schema.Struct({
  Cmd: Schema.Array(Schema.String),
  Env: Schema.optionalKey(Schema.Array(Schema.String)),
  User: Schema.optionalKey(Schema.String),
  WorkingDir: Schema.optionalKey(Schema.String),
  Privileged: Schema.optionalKey(Schema.Boolean),
  Tty: Schema.optionalKey(Schema.Boolean),
  DetachKeys: Schema.optionalKey(Schema.String),
  AttachStdin: Schema.optionalKey(Schema.Boolean),
  Detach: Schema.optionalKey(Schema.Boolean),
  /** Rows and columns. */
  ConsoleSize: Schema.optionalKey(Schema.Tuple([Schema.Int, Schema.Int])),
})

/** What a client asks for: the fields of Docker's requests to create and to start an exec. */
export type ExecStart = typeof ExecStart.Type

const decodeStart = decodeWith(ExecStart)

export const readStart = (frame: ExecFrame | undefined): Answer<ExecStart> =>
  frame?.type === "start" ? decodeStart(frame.request) : refuse(400, "an exec session must begin with a start frame")

/**
 * Answers the request: with 101 if this host is a manager and `connect` finds a way to the task, else with the error.
 * Returns what `connect` returned, or undefined after an error.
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
  // A task is "starting" until its health check passes, which is when a shell in it helps most.
  if ((State !== "running" && State !== "starting") || !ContainerID)
    return yield* Effect.fail(apiError(409, `task ${name} is not running: its state is ${State}`))
  return { taskId: String(task.ID), nodeId: String(task.NodeID), containerId: String(ContainerID) } satisfies TaskPlace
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
