import { CliError, ResponseError } from "../../client/errors.ts"

/** Docker, and Drydock before 0.4.0, answer the history's routes as they answer any unknown path. */
export const isUnknownRoute = (error: unknown): boolean =>
  error instanceof ResponseError && error.status === 404 && error.message.endsWith("page not found")

/** Explains why a cluster cannot answer a request that needs the history. */
export async function needingHistory<A>(request: Promise<A>): Promise<A> {
  try {
    return await request
  } catch (error) {
    if (isUnknownRoute(error)) throw new CliError("this cluster keeps no history: that needs Drydock 0.4.0 or later")
    throw error
  }
}
