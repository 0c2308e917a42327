import { drydockVersion } from "../../core/version.ts"
import type { Run } from "./run.ts"
import { sharedRun } from "./sharing/share.ts"
import type { StandIns } from "./sharing/stand-ins.ts"

export { readLink, runFromLink } from "./read-link.ts"

/**
 * A run as the part of the page's address after "#". Links are shared, so it has only what `sharing/decisions.ts`
 * allows. It names the release that wrote it.
 */
export async function runToLink(run: Run, standIns?: StandIns): Promise<string> {
  const json = JSON.stringify({ program: drydockVersion, ...sharedRun(run, standIns) })
  const packed = new Blob([json]).stream().pipeThrough(new CompressionStream("deflate-raw"))
  const bytes = new Uint8Array(await new Response(packed).arrayBuffer())
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""))
    .replaceAll("+", "-")
    .replaceAll("/", "_")
    .replace(/=+$/, "")
}
