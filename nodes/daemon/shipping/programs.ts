import type { ChildProcess } from "node:child_process"
import * as Effect from "effect/Effect"
import type { HttpServerResponse } from "effect/http/HttpServerResponse"
import * as Queue from "effect/Queue"
import * as Semaphore from "effect/Semaphore"
import * as Stream from "effect/Stream"
import { progressLine, streamed } from "../../api/http/reply.ts"

/** The maximum number of child processes that one responder runs at a time. Further requests wait for their turn. */
const processes_max = 2
/** A cancelled import has this long to remove its temporary tag. */
const cleanUp_ms = 10_000

/**
 * Returns a function that answers a request with the JSON lines that a child process prints. In a child process,
 * reading an image delays no heartbeat, and leaves no memory behind. The process must exit when its input closes.
 */
export function programResponder(): (start: () => ChildProcess) => HttpServerResponse {
  const turns = Semaphore.makeUnsafe(processes_max)
  return (start) => {
    const output = Stream.callback<Uint8Array>((queue) =>
      run(start, (bytes) => Queue.offerUnsafe(queue, bytes)).pipe(
        turns.withPermits(1),
        Effect.ensuring(Queue.end(queue)),
      ),
    )
    return streamed(output, "application/json")
  }
}

/** Runs a process until it exits. An interruption cancels it. */
const run = (start: () => ChildProcess, write: (bytes: Uint8Array) => void) =>
  Effect.callback<void>((resume) => {
    const child = start()
    const end = (failure: string | undefined): void => {
      if (failure) write(progressLine({ error: `the manager's process that reads the image has failed: ${failure}` }))
      resume(Effect.void)
    }
    child.on("error", ({ message }) => end(message))
    child.on("close", (code, signal) => end(code === 0 ? undefined : (signal ?? `exit code ${code}`)))
    // Without free file descriptors, there are no pipes.
    child.stdout?.on("data", write)

    return Effect.sync(() => {
      child.stdin?.destroy()
      setTimeout(() => child.kill("SIGKILL"), cleanUp_ms).unref()
    })
  })
