/**
 * Your own Docker tool against a simulated swarm, in virtual time: see docs/guides/testing-tools.md. Importing this module
 * wraps Node's timers, clocks, randomness and HTTP client, so import it before the tool.
 */
import { install } from "./install.ts"

export type { Duration } from "../cluster/arguments.ts"
export { ConvergenceError, RequestError, TimeoutError } from "../cluster/errors.ts"
export type { ConvergeOptions, HostName, WaitOptions } from "../cluster/options.ts"
export { AsyncCluster, type AsyncClusterOptions, type UntilOptions } from "./async-cluster.ts"
export type { CommandOptions, CommandResult } from "./command.ts"
export { InvariantError, NotRepeatableError, ToolError, type Unrepeatable } from "./errors.ts"
export type { ToolRequest } from "./tool-network.ts"

install()
