import { PassThrough, Readable } from "node:stream"
import type { Engine, RequestOptions } from "../engine-client.ts"
import { ResponseError } from "../errors.ts"
import { runInTask, type TaskRequest } from "../tasks/task-exec.ts"

/** The requests of `docker cp`. */
export type ArchiveEngine = Pick<Engine, "head" | "put" | "stream">

/**
 * An engine that sends the requests of `docker cp` to the container of a task on any node. It ignores the container in
 * their paths.
 */
export function taskArchive(engine: Engine, taskId: string): ArchiveEngine {
  async function* exchange(
    Method: "HEAD" | "GET" | "PUT",
    { query = {}, body }: RequestOptions = {},
  ): AsyncGenerator<Buffer, void> {
    const request: TaskRequest = {
      Archive: { Method, Path: String(query.path), CopyUIDGID: query.copyUIDGID === true },
    }
    const input = body instanceof Readable || body === undefined ? body : Readable.from([body])
    const output = new PassThrough()
    const out = (data: string | Uint8Array): void => void output.write(data)
    const drained = (): Promise<void> =>
      new Promise((resolve) => (output.writableNeedDrain ? output.once("drain", resolve) : resolve()))

    const left = new AbortController()
    runInTask({ engine, out, err: out, drained }, taskId, request, { input, signal: left.signal }).then(
      () => output.end(),
      (error: Error) => output.destroy(error),
    )
    try {
      yield* output
    } finally {
      left.abort()
    }
  }

  return {
    stream: (_, options) => exchange("GET", options),
    put: async (_, options) => void (await textOf(exchange("PUT", options))),
    async head(_, options) {
      const stat = await textOf(exchange("HEAD", options))
      if (stat === "") throw new ResponseError(404, "no such file")
      return { "x-docker-container-path-stat": stat }
    },
  }
}

async function textOf(chunks: AsyncIterable<Buffer>): Promise<string> {
  let text = ""
  for await (const chunk of chunks) text += chunk
  return text
}
