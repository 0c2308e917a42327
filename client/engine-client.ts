import type { Duplex } from "node:stream"

/** Filters of a request: values by name. */
export type Filters = ReadonlyArray<readonly [name: string, value: string]>

export type Query = Readonly<Record<string, string | number | boolean | undefined>>

export interface RequestOptions {
  readonly query?: Query
  readonly filters?: Filters
  readonly body?: unknown
  readonly headers?: Readonly<Record<string, string>>
  /** Aborting closes the connection, and the request fails. */
  readonly signal?: AbortSignal
}

export interface StreamOptions extends RequestOptions {
  readonly method?: "GET" | "POST"
  /** Aborting ends the stream without an error. */
  readonly signal: AbortSignal
  /** Called when the response has begun. */
  readonly onOpen?: () => void
}

/**
 * Client for the Docker Engine API. Requests throw ResponseError for the engine's errors, and CliError if it cannot be
 * reached. This is the transport: the functions of `api/` give responses their types.
 */
export interface Engine {
  /** The API version in the engine's last response. Undefined before the first. */
  readonly apiVersion: string | undefined
  /** How far the engine's clock was ahead of ours in its last response. Simulated time may pass faster than ours. */
  readonly clockOffset_ms?: number
  /** If requests may go to any manager: the engine at the first address, for requests about that host. */
  readonly named?: Engine
  /** If requests may go to any manager: the address of the one in use. */
  readonly host?: string
  get<A>(path: string, options?: RequestOptions): Promise<A>
  post<A = void>(path: string, options?: RequestOptions): Promise<A>
  /** Sends a PUT request. For an archive, `body` is a tar stream, as for POST /build. */
  put(path: string, options: RequestOptions): Promise<void>
  delete<A = void>(path: string, options?: RequestOptions): Promise<A>
  /** Sends a HEAD request, and returns the headers of the response. */
  head(
    path: string,
    options?: RequestOptions,
  ): Promise<Readonly<Record<string, string | ReadonlyArray<string> | undefined>>>
  /** A stream in both directions, for attach and exec. */
  hijack(path: string, options?: RequestOptions): Promise<Duplex>
  /**
   * Yields the body of a response as it arrives, for responses that do not end by themselves: events and followed logs.
   */
  stream(path: string, options: StreamOptions): AsyncGenerator<Buffer, void>
}

/** The engine's present time, from which ages are calculated. */
export const engineNow = ({ engine, now }: { readonly engine: Engine; now(): number }): number =>
  now() + (engine.clockOffset_ms ?? 0)

/** Path of an object by name or ID. */
export const at = (kind: string, name: string, rest = ""): string => `/${kind}/${encodeURIComponent(name)}${rest}`

/** Filters in the map form that the docker CLI sends; undefined if there are none. */
export function encodeFilters(filters: Filters): string | undefined {
  if (filters.length === 0) return undefined
  const byName = new Map<string, Record<string, true>>()
  for (const [name, value] of filters) byName.set(name, { ...byName.get(name), [value]: true })
  return JSON.stringify(Object.fromEntries(byName))
}
