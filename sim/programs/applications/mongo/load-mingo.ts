import { createRequire } from "node:module"
import type * as Mingo from "mingo"
import { assetUrl } from "../../runtimes/asset-files.ts"

/** Read from dist/runtimes/ at the first query. The page has a module of its own in the place of this one. */
export const loadMingo = (): typeof Mingo => createRequire(assetUrl("mingo.cjs"))("./mingo.cjs")
