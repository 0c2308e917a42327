import type * as EngineRoutes from "../../sim/docker/api/routes.ts"
import { isLoaded, later } from "./later.ts"

/** As `sim/docker/api/routes.ts` has them; none before that is loaded. */
export const localEngineRoutes: typeof EngineRoutes.localEngineRoutes = (...args) =>
  isLoaded() ? later().engineRoutes.localEngineRoutes(...args) : []
