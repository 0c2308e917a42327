import { jsonOr } from "../../core/unexpected.ts"
import { type Engine, encodeFilters, type RequestOptions, type StreamOptions } from "../engine-client.ts"
import { CliError, ResponseError } from "../errors.ts"
import { type Handler, requestOf } from "./request.ts"

/** A client of an API in the same process, for the commands. */
export function engineOf(handler: Handler, hijack: Engine["hijack"] = refuseHijack): Engine {
  let apiVersion: string | undefined
  const send = async (method: string, path: string, options: RequestOptions & { signal?: AbortSignal } = {}) => {
    const { query = {}, filters = [], body, headers, signal } = options
    const url = new URL(`http://localhost${path}`)
    const all = { ...query, filters: encodeFilters(filters) ?? query.filters }
    for (const [key, value] of Object.entries(all)) if (value !== undefined) url.searchParams.set(key, String(value))
    const { pathname, search } = url
    const request = requestOf(method, pathname + search, await gathered(body), {
      ...(headers && { headers }),
      ...(signal && { signal }),
    })
    const response = await handler(request)
    apiVersion = response.headers.get("Api-Version") ?? undefined
    if (response.status < 400) return response
    const text = await response.text()
    throw new ResponseError(response.status, messageIn(text))
  }
  // As for every engine, the caller declares a response's type.
  const call = async <A>(method: string, path: string, options?: RequestOptions): Promise<A> => {
    const text = await (await send(method, path, options)).text()
    return (text.trim() === "" ? undefined : jsonOr(text, text)) as A
  }
  return {
    get apiVersion() {
      return apiVersion
    },
    get: (path, options) => call("GET", path, options),
    post: (path, options) => call("POST", path, options),
    put: (path, options) => call("PUT", path, options),
    delete: (path, options) => call("DELETE", path, options),
    head: async (path, options) => Object.fromEntries((await send("HEAD", path, options)).headers),
    hijack,
    async *stream(path: string, { method = "GET", ...options }: StreamOptions) {
      const { body } = await send(method, path, options)
      options.onOpen?.()
      const reader = body?.getReader()
      if (reader === undefined) return
      const stop = () => void reader.cancel()
      options.signal.addEventListener("abort", stop)
      try {
        for (let next = await reader.read(); !next.done; next = await reader.read()) yield Buffer.from(next.value)
      } finally {
        options.signal.removeEventListener("abort", stop)
      }
    },
  }
}

async function refuseHijack(): Promise<never> {
  throw new CliError("interactive input needs an engine in another process")
}

function messageIn(text: string): string {
  const json = jsonOr(text, text)
  return typeof json === "object" && json !== null && "message" in json ? String(json.message) : text
}

/** A streamed body, such as a build context, as bytes. Any other stays as it is. */
async function gathered(body: unknown): Promise<unknown> {
  if (!(Symbol.asyncIterator in Object(body))) return body
  const chunks: Array<Uint8Array> = []
  for await (const chunk of body as AsyncIterable<Uint8Array>) chunks.push(chunk)
  return Buffer.concat(chunks)
}
