import * as Effect from "effect/Effect"
import { type ApiError, apiError } from "../../../core/errors.ts"
import { randomBytes } from "../../../core/platform/crypto.ts"
import type { Gateway } from "../../../nodes/api/backend.ts"
import { successorOf } from "../../../nodes/api/guards/replica-starts.ts"
import { type Json, listAt, objectAt } from "../../../nodes/api/http/json.ts"
import { json, nothing } from "../../../nodes/api/http/reply.ts"
import { type Call, type Route, route } from "../../../nodes/api/http/route.ts"
import { isUp } from "../engine/containers/container.ts"
import { userRefusal } from "../engine/containers/container-kernel.ts"
import { engineBody } from "./body.ts"
import { findContainer } from "./find.ts"
import type { ExecInstance, LocalEngine } from "./local-engine.ts"

const instances_max = 100

/** The routes of `docker exec` in simulated containers. The route that starts an exec is in attachment.ts. */
export const execRoutes = (gateway: Gateway, engine: LocalEngine): ReadonlyArray<Route> => [
  route("POST", "/containers/:name/exec", (call) =>
    Effect.gen(function* () {
      const name = call.param("name")
      const successor = successorOf(gateway.local(), (yield* findContainer(engine, name)).Id)
      return json({ Id: yield* createExec(engine, successor ?? name, engineBody(call)) }, 201)
    }),
  ),
  route("POST", "/exec/:id/resize", (call) =>
    Effect.gen(function* () {
      yield* findExec(engine, call.param("id"))
      yield* resize(engine, call.param("id"), call)
      return nothing()
    }),
  ),
  route("GET", "/exec/:id/json", (call) =>
    Effect.map(findExec(engine, call.param("id")), (one) => json(render(engine, call.param("id"), one))),
  ),
]

export const resize = (engine: LocalEngine, id: string, call: Call): Effect.Effect<void> =>
  engine.request({ op: "resize", id, rows: Number(call.query("h")) || 24, columns: Number(call.query("w")) || 80 })

/** Creates an exec, and returns its ID. As in Docker, the body is read only once the container is found. */
export const createExec = Effect.fnUntraced(function* (
  engine: LocalEngine,
  name: string,
  readBody: Effect.Effect<Json, ApiError>,
) {
  const container = yield* findContainer(engine, name)
  const body = yield* readBody
  const argv = listAt(body, "Cmd").map(String)
  if (argv.length === 0) return yield* Effect.fail(apiError(400, "no exec command specified"))
  if (container.State.Status === "paused")
    return yield* Effect.fail(apiError(409, `Container ${name} is paused, unpause the container before exec`))
  if (container.State.Status === "restarting")
    return yield* Effect.fail(
      apiError(409, `Container ${container.Id} is restarting, wait until the container is running`),
    )
  if (!isUp(container.State)) return yield* Effect.fail(apiError(409, `container ${container.Id} is not running`))
  const unknown = userRefusal(container, engine.files(container), String(body.User ?? ""))
  if (unknown) return yield* Effect.fail(apiError(400, unknown))
  const Id = randomBytes(32).toString("hex")
  engine.execs.set(Id, {
    containerId: container.Id,
    argv,
    tty: body.Tty === true,
    stdin: body.AttachStdin === true,
    client: {
      stdout: body.AttachStdout !== false,
      stderr: body.AttachStderr !== false,
      detachKeys: String(body.DetachKeys ?? ""),
    },
    env: listAt(body, "Env").map(String),
    ...(body.Privileged === true && { privileged: true }),
    ...(typeof body.User === "string" && body.User !== "" && { user: body.User }),
    ...(typeof body.WorkingDir === "string" && body.WorkingDir !== "" && { directory: body.WorkingDir }),
  })
  const [oldest] = engine.execs.keys()
  if (engine.execs.size > instances_max && oldest !== undefined) engine.execs.delete(oldest)
  return Id
})

export function findExec(engine: LocalEngine, id: string): Effect.Effect<ExecInstance, ApiError> {
  const instance = engine.execs.get(id)
  return instance ? Effect.succeed(instance) : Effect.fail(apiError(404, `No such exec instance: ${id}`))
}

/** Starts an exec. `body` is that of the request to start it. */
export const beginExec = Effect.fnUntraced(function* (engine: LocalEngine, id: string, body: object) {
  const { client: _, ...instance } = yield* findExec(engine, id)
  yield* engine.request({ op: "exec", execId: id, ...instance })
  if (engine.execResult(id) === undefined) {
    return yield* Effect.fail(apiError(409, `container ${instance.containerId} is not running`))
  }
  const [rows, columns] = listAt(objectAt(body), "ConsoleSize").map(Number)
  if (rows && columns) yield* engine.request({ op: "resize", id, rows, columns })
})

function render(
  engine: LocalEngine,
  id: string,
  { containerId, argv: [entrypoint, ...args], tty, stdin, user }: ExecInstance,
): object {
  const result = engine.execResult(id)
  return {
    ID: id,
    Running: result !== undefined && result.exitCode === undefined,
    ExitCode: result?.exitCode ?? null,
    ProcessConfig: { tty, entrypoint, arguments: args, privileged: false, ...(user && { user }) },
    OpenStdin: stdin,
    OpenStderr: true,
    OpenStdout: true,
    CanRemove: false,
    ContainerID: containerId,
    DetachKeys: "",
    Pid: 0,
  }
}
