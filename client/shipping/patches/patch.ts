// A patch is a series of steps. A step begins with three lengths: of the bytes that follow it in the patch, of those to
// skip in the base, and of those to copy from the base after that. It knows nothing of tar.
import { ByteReader, type Bytes, joined } from "../tar-stream.ts"
import type { Piece, PieceIndex } from "./pieces.ts"

const length_bytes = 5
const step_bytes = 3 * length_bytes

/** Bytes of a layer that its base has too. `from` is their offset in the base, and `to` in the new layer. */
export interface Copy {
  readonly from: number
  readonly to: number
  readonly length: number
}

/** Finds the pieces that can be copied from the base. The copies go forwards in both archives, and do not overlap. */
export function planCopies(pieces: ReadonlyArray<Piece>, base: PieceIndex): ReadonlyArray<Copy> {
  const copies: Array<Copy> = []
  let reached = 0
  for (const { key, position, length } of pieces) {
    const from = base.get(key)?.find((candidate) => candidate >= reached)
    if (from === undefined) continue
    copies.push({ from, to: position, length })
    reached = from + length
  }
  return copies
}

/** Yields the patch for a layer. It reads the layer's plain archive to its end. */
export async function* writePatch(archive: Bytes, copies: ReadonlyArray<Copy>): AsyncGenerator<Uint8Array> {
  const layer = new ByteReader(archive)
  let reached = 0
  for (const { from, to, length } of copies) {
    yield encodeStep(to - layer.position, from - reached, length)
    yield* layer.upTo(to)
    await layer.skipTo(to + length)
    reached = from + length
  }

  // A step whose lengths are all 0 is the last, and everything after it belongs to the layer.
  yield encodeStep(0, 0, 0)
  yield* layer.upTo(Number.POSITIVE_INFINITY)
}

/**
 * Rebuilds a layer from its base and a patch. The caller must check the result's digest: another base, or a truncated
 * patch, gives other bytes.
 */
export async function* applyPatch(baseArchive: Bytes, steps: Bytes): AsyncGenerator<Uint8Array> {
  const base = new ByteReader(baseArchive)
  const patch = new ByteReader(steps)
  for (;;) {
    const step = await joined(patch.upTo(patch.position + step_bytes))
    if (step.length < step_bytes) throw new Error("the patch is incomplete")
    if (step.every((byte) => byte === 0)) break

    const lengthAt = (field: number): number => step.readUIntBE(field * length_bytes, length_bytes)
    yield* patch.upTo(patch.position + lengthAt(0))
    await base.skipTo(base.position + lengthAt(1))
    yield* base.upTo(base.position + lengthAt(2))
  }
  yield* patch.upTo(Number.POSITIVE_INFINITY)
}

function encodeStep(own: number, skipped: number, copied: number): Buffer {
  const step = Buffer.alloc(step_bytes)
  for (const [field, length] of [own, skipped, copied].entries())
    step.writeUIntBE(length, field * length_bytes, length_bytes)
  return step
}
