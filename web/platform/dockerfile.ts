import type * as Dockerfile from "../../sim/machine/api/build/dockerfile.ts"
import { later } from "./later.ts"

/** As `sim/machine/api/build/dockerfile.ts` has it, which is loaded later. */
export const parseInstructions: typeof Dockerfile.parseInstructions = (text, file) =>
  later().dockerfile.parseInstructions(text, file)
