import { CliError } from "../../client/errors.ts"

/** A page has only simulated machines. */
export const realMachines = (): undefined => undefined

export function createServer(): never {
  throw new CliError("for real servers, you need Drydock on your machine")
}

export const upgradeServers = createServer

export const relayOf = (): undefined => undefined

export function rehearseReal(): never {
  throw new CliError("to rehearse real programs, you need Drydock and Docker on your machine")
}

export const localPortsOf = async (): Promise<undefined> => undefined
