// As `sim/interactive/why-placeholders.ts` has it, which is loaded later.

import type * as Placeholders from "../../sim/interactive/why-placeholders.ts"
import { later } from "./later.ts"

export const withPlaceholders: typeof Placeholders.withPlaceholders = (...args) =>
  later().placeholders.withPlaceholders(...args)
