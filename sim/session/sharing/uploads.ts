import type { Input } from "../../world/input.ts"

type Piece = Extract<Input, { readonly type: "engine" }> & { readonly request: { readonly op: "upload" } }
const isPiece = (input: Input): input is Piece => input.type === "engine" && input.request.op === "upload"

/** An archive that came in pieces. */
export interface Upload {
  readonly id: string
  /** The whole archive, in base64. */
  readonly archive: string
  readonly pieces: ReadonlyArray<readonly [input: Input, length: number]>
}

export function uploadsIn(inputs: ReadonlyArray<Input>): ReadonlyArray<Upload> {
  const byId = new Map<string, Array<Piece>>()
  for (const input of inputs.filter(isPiece)) byId.set(input.request.id, [...(byId.get(input.request.id) ?? []), input])
  return [...byId].map(([id, pieces]) => {
    const bytes = pieces.map(({ request }) => Buffer.from(request.data, "base64"))
    const archive = Buffer.concat(bytes).toString("base64")
    return { id, archive, pieces: pieces.map((input, at) => [input, bytes[at]?.length ?? 0]) }
  })
}

/**
 * Splits another archive into pieces of an upload's lengths, and also returns it whole. It is padded with zeros, which
 * end every archive.
 */
export function withArchive({ pieces }: Upload, archive: string): { whole: Buffer; data: ReadonlyMap<Input, string> } {
  const whole = Buffer.alloc(pieces.reduce((sum, [, length]) => sum + length, 0))
  whole.write(archive, "base64")
  const data = new Map<Input, string>()
  let at = 0
  for (const [input, length] of pieces) {
    data.set(input, whole.toString("base64", at, at + length))
    at += length
  }
  return { whole, data }
}
