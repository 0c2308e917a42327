// Docker and earlier releases of Drydock lack the routes of newer features.

import { type Feature, releaseFor } from "../core/model/features.ts"
import { CliError, isUnknownRoute } from "./errors.ts"

/** The feature's release follows each. */
const refusals = {
  history: "this cluster keeps no history: that needs",
  volumes: "this cluster does not know where volumes are: that needs",
  "remote-tasks": "this manager cannot reach tasks on other nodes: that needs",
  backups: "this manager cannot make backups: that needs",
  restores: "this host cannot restore backups: that needs",
  archives: "this host cannot export or import volumes: that needs a manager with",
  folders: "this cluster does not know what host folders hold: that needs",
} as const satisfies Partial<Record<Feature, string>>

/** Names the release that the server would need. Any other error stays as it is. */
export const explainMissingRoute = (feature: keyof typeof refusals, error: unknown): unknown =>
  isUnknownRoute(error) ? new CliError(`${refusals[feature]} ${releaseFor(feature)} or later`) : error

/** Awaits a request that only a server with this feature knows. */
export const needing = <A>(feature: keyof typeof refusals, request: Promise<A>): Promise<A> =>
  request.catch((error: unknown) => {
    throw explainMissingRoute(feature, error)
  })
