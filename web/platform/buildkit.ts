import * as Effect from "effect/Effect"
import { apiError } from "../../core/errors.ts"

/** BuildKit's clients speak HTTP/2 on a socket. The page's commands use the classic builder. */
export const buildForOldClient = () => Effect.fail(apiError(501, "a page builds with the classic builder"))
export const cancelBuild = buildForOldClient
