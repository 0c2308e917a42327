import { messageOf } from "../thrown.ts"

/**
 * Decompresses a layer no faster than the result is read. Node has no zstd of its own before 22.15. `Damaged` is the
 * class of the error for invalid data.
 */
export async function* unzstdLayer(
  source: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  Damaged: new (message: string) => Error = Error,
): AsyncGenerator<Uint8Array> {
  const damaged = (reason: string): Error => new Damaged(`cannot decompress a zstd layer: ${reason}`)
  const { ZSTDDecoder } = await import("zstddec/stream")
  const decoder = new ZSTDDecoder()
  await decoder.init()

  // The decoder cannot wait for input. Each of its steps takes at most one piece, so it runs only while one is ready.
  const ready: Array<Uint8Array> = []
  // The decoder does not report invalid data, but stops advancing. A valid step without output uses up at least a byte.
  let emptyStepsLeft = 0
  function* input(): Generator<Uint8Array> {
    for (let piece = ready.shift(); piece; piece = ready.shift()) {
      emptyStepsLeft = piece.length
      yield piece
    }
  }
  const steps = decoder.decodeStreaming(input())

  function* decodeWhile(mayContinue: () => boolean): Generator<Uint8Array> {
    while (mayContinue()) {
      const output = nextOutput(steps, damaged)
      if (output === undefined) return
      if (output.length > 0) yield output
      else if (--emptyStepsLeft < 0) throw damaged("it is damaged, or needs a window of more than 128 MiB")
    }
  }

  for await (const piece of source) {
    if (piece.length > 0) ready.push(piece)
    yield* decodeWhile(() => ready.length > 0)
  }
  yield* decodeWhile(() => true)
}

function nextOutput(steps: Iterator<Uint8Array>, damaged: (reason: string) => Error): Uint8Array | undefined {
  try {
    const step = steps.next()
    return step.done ? undefined : step.value
  } catch (error) {
    throw damaged(messageOf(error))
  }
}
