import { CliError } from "../../client/errors.ts"

/** A page has only simulated machines. */
export const realMachines = (): undefined => undefined

export function createServer(): never {
  throw new CliError("for real servers, you need Drydock on your machine")
}

export const upgradeServers = createServer
