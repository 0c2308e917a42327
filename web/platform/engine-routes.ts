import type * as EngineRoutes from "../../machine/api/routes.ts"
import { isLoaded, later } from "./later.ts"

/** As `machine/api/routes.ts` has them; none before that is loaded. */
export const localEngineRoutes: typeof EngineRoutes.localEngineRoutes = (...args) =>
  isLoaded() ? later().engineRoutes.localEngineRoutes(...args) : []
