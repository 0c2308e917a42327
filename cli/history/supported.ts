import { CliError, isUnknownRoute } from "../../client/errors.ts"

/** Explains why a cluster cannot answer a request that needs the history. */
export async function needingHistory<A>(request: Promise<A>): Promise<A> {
  try {
    return await request
  } catch (error) {
    if (isUnknownRoute(error)) throw new CliError("this cluster keeps no history: that needs Drydock 0.4.0 or later")
    throw error
  }
}
