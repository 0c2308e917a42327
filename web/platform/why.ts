import type * as Why from "../../nodes/manager/history/why.ts"
import { later } from "./later.ts"

/** As `nodes/manager/history/why.ts` has it, which is loaded later. */
export const why: typeof Why.why = (facts, name) => later().why.why(facts, name)
