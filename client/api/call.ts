import type { Engine, RequestOptions } from "../engine-client.ts"
import { CliError } from "../errors.ts"

/**
 * The only type casts of the typed client. They check the outer shape of a response, which detects a server that is not
 * an engine. They do not check fields: `inspect` prints objects as they come, and engines of other versions have other
 * fields.
 */

export type List<A> = ReadonlyArray<A>

/** A list within an object. Go encodes an empty one as null, or leaves it out. */
export type GoList<A> = ReadonlyArray<A> | null | undefined

export async function getList<A>(engine: Engine, path: string, options?: RequestOptions): Promise<List<A>> {
  const body = await engine.get<List<A> | null>(path, options)
  if (body === null || Array.isArray(body)) return body ?? []
  throw unexpected("GET", path, "a list")
}

export async function getObject<A>(engine: Engine, path: string, options?: RequestOptions): Promise<A> {
  const body = await engine.get<A>(path, options)
  if (typeof body === "object" && body !== null) return body
  throw unexpected("GET", path, "an object")
}

/** Sends a POST whose response is an object. An empty response counts as one without fields. */
export async function postObject<A>(engine: Engine, path: string, options?: RequestOptions): Promise<A> {
  const body = (await engine.post<A | undefined>(path, options)) ?? ({} as A)
  if (typeof body === "object") return body
  throw unexpected("POST", path, "an object")
}

/** Gets a response that is passed on without being read, as `inspect` does, or that the caller checks itself. */
export const getUnknown = (engine: Engine, path: string, options?: RequestOptions): Promise<unknown> =>
  engine.get(path, options)

const unexpected = (method: string, path: string, expected: string): CliError =>
  new CliError(`unexpected response to ${method} ${path}: it is not ${expected}`)
