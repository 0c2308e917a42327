import { drydockVersion } from "../../core/version.ts"
import type { Run } from "./run.ts"

export { readLink, runFromLink } from "./read-link.ts"

/**
 * A run as the part of the page's address after "#", with the name of the release that wrote it. It has all that the
 * run has, so a run that is to be shared goes through `sharedRun` first.
 */
export async function packedRun(run: Run): Promise<string> {
  const json = JSON.stringify({ program: drydockVersion, ...run })
  const packed = new Blob([json]).stream().pipeThrough(new CompressionStream("deflate-raw"))
  const bytes = new Uint8Array(await new Response(packed).arrayBuffer())
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""))
    .replaceAll("+", "-")
    .replaceAll("/", "_")
    .replace(/=+$/, "")
}
