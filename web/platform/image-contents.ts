import type { ImageContents } from "../../machine/images/contents.ts"
import { later } from "./later.ts"

/** As `machine/images/contents.ts` has it, which is loaded later. */
export const contentsOf = (reference: string): ImageContents => later().imageContents.contentsOf(reference)
