import { drydockVersion } from "../../core/version.ts"
import type { Run } from "./run.ts"
import { type Sharing, sharedRun } from "./sharing/share.ts"

export { readLink, runFromLink } from "./read-link.ts"

/**
 * A run as the part of the page's address after "#". Links are shared, so it has only what `sharing/decisions.ts`
 * allows. It names the release that wrote it.
 */
export const runToLink = (run: Run, sharing?: Sharing): Promise<string> => packedRun(sharedRun(run, sharing))

/** The text of a link with exactly this run. */
export async function packedRun(run: Run): Promise<string> {
  const json = JSON.stringify({ program: drydockVersion, ...run })
  const packed = new Blob([json]).stream().pipeThrough(new CompressionStream("deflate-raw"))
  const bytes = new Uint8Array(await new Response(packed).arrayBuffer())
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""))
    .replaceAll("+", "-")
    .replaceAll("/", "_")
    .replace(/=+$/, "")
}
