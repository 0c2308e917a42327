import { CliError } from "../../client/errors.ts"

/** A page has no way to other clusters than its own. */
export function httpEngine(host: string): never {
  throw new CliError(`a page cannot reach ${host}`)
}

export const namedEndpoint = httpEngine
