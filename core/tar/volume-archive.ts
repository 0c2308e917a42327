/*
 * An exported volume is an ordinary tar archive with two additions that tar ignores. It starts with a pax comment, as
 * the output of `git archive` does, and one block after its end has the SHA-256 of all that precedes it. Tar itself has
 * checksums only for headers.
 */
import { globalHeader } from "./tar.ts"
import { block } from "./tar-reader.ts"

export interface ExportFacts {
  /** The archive's approximate size in bytes. */
  readonly size: number
  /** How long the volume's writers were paused. */
  readonly paused_ms: number
}

export const prologue_bytes = 2 * block

export function prologue({ size, paused_ms }: ExportFacts): Buffer {
  // A pax record starts with its own length. This one fills its block.
  const record = `${block} comment=drydock-volume format=1 size=${size} paused_ms=${paused_ms}`.padEnd(block - 1)
  return Buffer.concat([globalHeader(block), Buffer.from(`${record}\n`)])
}

/** Parses the prologue of an export. Returns undefined for any other text. */
export function factsIn(text: string): ExportFacts | undefined {
  const found = /comment=drydock-volume format=1 size=(\d+) paused_ms=(\d+)/.exec(text)
  return found ? { size: Number(found[1]), paused_ms: Number(found[2]) } : undefined
}

export const checksumPrefix = "drydock-sha256 "

export const checksumBlock = (digest: string): Buffer => Buffer.from(`${checksumPrefix}${digest}\n`.padEnd(block, "\0"))
