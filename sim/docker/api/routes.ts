import type { Gateway } from "../../../nodes/api/backend.ts"
import type { Route } from "../../../nodes/api/http/route.ts"
import { archiveRoutes } from "./archive.ts"
import { attachmentRoutes } from "./attachment.ts"
import { buildRoutes } from "./build/routes.ts"
import { containerRoutes } from "./containers.ts"
import { execRoutes } from "./exec.ts"
import { imageCreateRoutes } from "./image-create.ts"
import { imageRoutes } from "./images.ts"
import type { LocalEngine } from "./local-engine.ts"
import { networkConnectRoutes } from "./network-connect.ts"
import { pluginRoutes } from "./plugins.ts"
import { processRoutes } from "./processes.ts"
import { pruneRoutes } from "./prune.ts"
import { saveLoadRoutes } from "./save-load.ts"
import { systemRoutes } from "./system.ts"
import { volumeRoutes } from "./volumes.ts"

/** The routes that a simulated engine serves itself. */
export const localEngineRoutes = (gateway: Gateway, engine: LocalEngine): ReadonlyArray<Route> => [
  ...pruneRoutes(gateway, engine),
  ...containerRoutes(gateway, engine),
  ...execRoutes(gateway, engine),
  ...attachmentRoutes(engine),
  ...pluginRoutes(engine),
  ...archiveRoutes(engine),
  ...processRoutes(gateway, engine),
  ...networkConnectRoutes(gateway, engine),
  ...saveLoadRoutes(engine),
  ...imageCreateRoutes(engine),
  ...buildRoutes(engine),
  ...imageRoutes(gateway, engine),
  ...volumeRoutes(gateway, engine),
  ...systemRoutes(gateway, engine),
]
