import type { Engine, Query, RequestOptions } from "./engine-client.ts"

/** A write request, in the form that the managers' planner accepts. */
interface Change {
  readonly Method: "POST" | "DELETE"
  readonly Path: string
  readonly Query?: Readonly<Record<string, string>>
  readonly Body?: unknown
}

/**
 * An engine that records POST and DELETE requests instead of sending them. A created object gets the ID planned-N,
 * where N is the index of its change.
 */
export interface Recording {
  readonly engine: Engine
  readonly changes: ReadonlyArray<Change>
}

export function recordWrites(real: Engine): Recording {
  const changes: Array<Change> = []
  const record = (Method: Change["Method"], Path: string, { query, body }: RequestOptions = {}): string => {
    changes.push({ Method, Path, ...(query && { Query: texts(query) }), ...(body !== undefined && { Body: body }) })
    return `planned-${changes.length - 1}`
  }
  const engine: Engine = {
    get apiVersion() {
      return real.apiVersion
    },
    get: (path, options) => real.get(path, options),
    async post<A>(path: string, options?: RequestOptions): Promise<A> {
      // Updates of secrets and configs change labels only, which move no task.
      const isLabel = /^\/(secrets|configs)\/.*\/update$/.test(path)
      const ID = isLabel ? "" : record("POST", path, options)
      return { ID, Id: ID } as A
    },
    stream: real.stream,
    put: real.put,
    head: real.head,
    hijack: real.hijack,
    async delete<A>(path: string, options?: RequestOptions): Promise<A> {
      record("DELETE", path, options)
      return undefined as A
    },
  }
  return { engine, changes }
}

const texts = (query: Query): Record<string, string> =>
  Object.fromEntries(
    Object.entries(query).flatMap(([key, value]) => (value === undefined ? [] : [[key, String(value)]])),
  )
