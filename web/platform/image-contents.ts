import type { ImageContents } from "../../sim/docker/images/contents.ts"
import { later } from "./later.ts"

/** As `sim/docker/images/contents.ts` has it, which is loaded later. */
export const contentsOf = (reference: string): ImageContents => later().imageContents.contentsOf(reference)
