/**
 * The typed client of the Engine API: a function for each endpoint whose response is read.
 *
 * @example
 * import * as api from "../client/api/index.ts"
 * const nodes = await api.listNodes(httpEngine("unix:///var/run/docker.sock", "my-tool"))
 */
export { getUnknown } from "./call.ts"
export * from "./containers.ts"
export * from "./drydock.ts"
export * from "./images.ts"
export * from "./networks.ts"
export * from "./swarm.ts"
export * from "./system.ts"
export * from "./volumes.ts"
