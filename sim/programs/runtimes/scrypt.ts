// The core of scrypt (RFC 7914), which an interpreter would take minutes for.
import { SystemError } from "../../docker/files/error.ts"
import type { Process, Run } from "../../docker/kernel/process.ts"
import { binary } from "./file-calls.ts"

/** The words that each quarter of a column round and then of a row round takes. */
const quarters = Uint8Array.of(
  0,
  4,
  8,
  12,
  5,
  9,
  13,
  1,
  10,
  14,
  2,
  6,
  15,
  3,
  7,
  11,
  0,
  1,
  2,
  3,
  5,
  6,
  7,
  4,
  10,
  11,
  8,
  9,
  15,
  12,
  13,
  14,
)
const rotations = Uint8Array.of(7, 9, 13, 18)
const work = new Int32Array(16)

/** Salsa20/8, in place. */
function salsa(block: Int32Array): void {
  work.set(block)
  for (let step = 0; step < 128; step++) {
    const quarter = step & 28
    const sum = (work[quarters[step & 31] ?? 0] ?? 0) + (work[quarters[quarter + ((step + 3) & 3)] ?? 0] ?? 0)
    const to = quarters[quarter + ((step + 1) & 3)] ?? 0
    const by = rotations[step & 3] ?? 0
    work[to] = (work[to] ?? 0) ^ ((sum << by) | (sum >>> (32 - by)))
  }
  for (let at = 0; at < 16; at++) block[at] = (block[at] ?? 0) + (work[at] ?? 0)
}

/** scrypt's BlockMix. */
function blockMix(words: Int32Array): Int32Array {
  const [result, block] = [new Int32Array(words.length), words.slice(-16)]
  for (let start = 0; start < words.length; start += 16) {
    for (let at = 0; at < 16; at++) block[at] = (block[at] ?? 0) ^ (words[start + at] ?? 0)
    salsa(block)
    result.set(block, (start >> 5) * 16 + (start & 16 ? words.length / 2 : 0))
  }
  return result
}

/** Bytes of its table: Node's bound. */
const table_max = 32 * 2 ** 20

/** scrypt's ROMix of one block, in slices. */
export function* scryptMix(process: Process, cost: number, data: string): Run<Uint8Array> {
  if (data.length % 128 !== 0 || !(cost >= 2 && cost * data.length > 0 && cost * data.length <= table_max))
    throw new SystemError("EINVAL")
  let words: Int32Array = new Int32Array(Uint8Array.from(binary(data)).buffer)
  const { length } = words
  const table = new Int32Array(cost * length)
  for (let round = 0; round < 2 * cost; round++) {
    const start = round < cost ? round * length : ((words[length - 16] ?? 0) & (cost - 1)) * length
    if (round < cost) table.set(words, start)
    else for (let at = 0; at < length; at++) words[at] = (words[at] ?? 0) ^ (table[start + at] ?? 0)
    words = blockMix(words)
    if ((round * length) % 2 ** 16 < length) yield* process.compute(1)
  }
  return new Uint8Array(words.buffer)
}
