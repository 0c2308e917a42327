import { isChunkHash } from "../../../core/model/shipped-image.ts"
import { type Fetch, type Fetched, fetchOutcomes, reviewed_max } from "../../protocol/shipping.ts"

const name_max = 512

const isName = (value: unknown): value is string => typeof value === "string" && value.length <= name_max

/** Validates a request, which may come from a worker. */
export function decodeFetch({ image, chunk, verify, review }: Readonly<Record<string, unknown>>): Fetch | undefined {
  if (!isName(image) || (chunk !== undefined && !isChunkHash(chunk))) return undefined
  if (review !== undefined)
    return Array.isArray(review) && review.length <= reviewed_max && review.every(isName)
      ? { image, review }
      : undefined
  return { image, ...(chunk !== undefined && { chunk }), ...(verify === true && { verify }) }
}

const head_bytes = 3

/** Encodes the response to a fetch: the outcome's number, the key's length in two bytes, the key, and the data. */
export function encodeFetched({ key, outcome, data }: Fetched): ReadonlyArray<Uint8Array> {
  const head = Buffer.of(fetchOutcomes.indexOf(outcome), 0, 0)
  head.writeUInt16LE(Buffer.byteLength(key), 1)
  return [head, Buffer.from(key), data]
}

export function decodeFetched(content: Uint8Array): Fetched | undefined {
  if (content.length < head_bytes) return undefined
  const bytes = Buffer.from(content.buffer, content.byteOffset, content.length)
  const outcome = fetchOutcomes[bytes.readUInt8(0)]
  const keyEnd = head_bytes + bytes.readUInt16LE(1)
  if (outcome === undefined || keyEnd > bytes.length) return undefined
  return { key: bytes.toString("utf8", head_bytes, keyEnd), outcome, data: bytes.subarray(keyEnd) }
}
