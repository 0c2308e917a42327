import type * as Diagnosis from "../../nodes/diagnosis/diagnose.ts"
import { isLoaded, later } from "./later.ts"

/**
 * As `nodes/diagnosis/diagnose.ts` has it; no problems before that is loaded. Until then, a status is read only for the
 * picture, which shows none.
 */
export const diagnose: typeof Diagnosis.diagnose = function* (facts) {
  return isLoaded() ? yield* later().diagnosis.diagnose(facts) : []
}
