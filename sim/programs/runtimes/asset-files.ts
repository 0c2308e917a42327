import { existsSync, readFileSync } from "node:fs"
import { buildInClone, wasBegun } from "../../../core/platform/clone.ts"

/** Tests run this module from its source. */
const folder = new URL(
  import.meta.url.endsWith(".ts") ? "../../../dist/runtimes/" : "../../../runtimes/",
  import.meta.url,
)

/** Where a file is that `tools/runtimes.mjs` has built. */
export function assetUrl(name: string): URL {
  const url = new URL(name, folder)
  // The build itself reads files that it has just written, and must not wait for another build.
  if (wasBegun("runtimes") || !existsSync(url))
    buildInClone("runtimes", "paused until the interpreters of simulated containers are built (once) ...")
  return url
}

/** The page has a module of its own in the place of this one. */
export const readAssetFile = (name: string): Uint8Array => readFileSync(assetUrl(name))
