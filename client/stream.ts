import { type StreamFailure, streamError } from "../nodes/engine/client/stream-error.ts"
import type { Engine, StreamOptions } from "./engine-client.ts"
import { CliError } from "./errors.ts"

/** Opens a stream, and resolves once its response has begun, so that it misses nothing the caller causes afterwards. */
export function subscribe(engine: Engine, path: string, options: StreamOptions): Promise<AsyncIterable<Buffer>> {
  return new Promise((resolve, reject) => {
    const onOpen = () => resolve(chunks())
    const stream = engine.stream(path, { ...options, onOpen })
    const first = stream.next()
    first.then(onOpen, reject)
    async function* chunks(): AsyncGenerator<Buffer, void> {
      const { value } = await first
      if (value) yield value
      yield* stream
    }
  })
}

/** Splits the stream of attach and logs into frames, each with its output stream. Chunks may end anywhere. */
export async function* frames(
  chunks: AsyncIterable<Buffer>,
): AsyncGenerator<{ readonly output: "stdout" | "stderr" | "error"; readonly data: Buffer }, void> {
  let rest: Buffer = Buffer.alloc(0)
  for await (const chunk of chunks) {
    rest = rest.length === 0 ? chunk : Buffer.concat([rest, chunk])
    while (rest.length >= headerLength) {
      const end = headerLength + rest.readUInt32BE(4)
      if (rest.length < end) break
      const output = rest[0] === 2 ? "stderr" : rest[0] === 3 ? "error" : "stdout"
      yield { output, data: rest.subarray(headerLength, end) }
      rest = rest.subarray(end)
    }
  }
}

/** The size of a frame's header: the output stream, three zeros, and the length in four bytes. */
const headerLength = 8

/** Splits streamed text into lines, including an unfinished last one. */
export async function* linesOf(chunks: AsyncIterable<Buffer>): AsyncGenerator<string, void> {
  const decoder = new TextDecoder()
  let rest = ""
  for await (const chunk of chunks) {
    const lines = (rest + decoder.decode(chunk, { stream: true })).split("\n")
    rest = lines.pop() ?? ""
    yield* lines
  }
  if (rest !== "") yield rest
}

/** Parses a stream with one JSON object per line. Their type is not checked. */
export async function* objectsOf<A>(chunks: AsyncIterable<Buffer>): AsyncGenerator<A, void> {
  for await (const line of linesOf(chunks)) if (line.trim() !== "") yield JSON.parse(line)
}

/** A message of the engine while it pulls, pushes or builds. */
export interface ProgressMessage extends StreamFailure {
  readonly id?: string
  readonly status?: string
  readonly progress?: string
  readonly progressDetail?: { readonly current?: number; readonly total?: number }
  /** Output of a build. */
  readonly stream?: string
}

/** Yields the progress messages of a stream. Throws CliError with the engine's message if the operation fails. */
export async function* progressOf(chunks: AsyncIterable<Buffer>): AsyncGenerator<ProgressMessage, void> {
  for await (const message of objectsOf<ProgressMessage>(chunks)) {
    const error = streamError(message)
    if (error !== undefined) throw new CliError(error)
    yield message
  }
}
