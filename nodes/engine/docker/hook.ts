import * as Effect from "effect/Effect"
import type { Hook } from "../../../core/model/labels/values/hooks.ts"
import { type EngineReply, hookOutput_max } from "../engine.ts"
import type { DockerClient } from "./client.ts"
import { EngineError } from "./error.ts"
import { LogLines } from "./log-lines.ts"

/**
 * How many times a hook is inspected for its exit code. An engine may close a command's output shortly before it
 * records the code.
 */
const exitChecks_max = 100

/** Runs a hook in a container, and waits for its end. */
export const runHook: (
  docker: DockerClient,
  containerId: string,
  hook: Hook,
) => Effect.Effect<EngineReply, EngineError> = Effect.fnUntraced(function* (docker, containerId, hook) {
  const body = { ...hook, AttachStdout: true, AttachStderr: true }
  const { Id } = yield* docker.call<{ readonly Id: string }>({
    method: "POST",
    path: `/containers/${containerId}/exec`,
    body,
  })
  const frames = new LogLines(false)
  let last = ""
  yield* docker.stream({ method: "POST", path: `/exec/${Id}/start`, body: {} }, (chunk) => {
    for (const { time, data } of frames.take(chunk))
      last = (last + (time ? `${time} ` : "") + data).slice(-hookOutput_max)
  })
  for (let checks = 0; checks < exitChecks_max; checks++) {
    const { ExitCode } = yield* docker.call<{ readonly ExitCode: number | null }>({ path: `/exec/${Id}/json` })
    if (ExitCode !== null) return { op: "hook", exitCode: ExitCode, output: Buffer.from(last, "latin1").toString() }
    yield* Effect.sleep("50 millis")
  }
  return yield* Effect.fail(new EngineError({ message: "the engine did not report its exit code", status: 500 }))
})
