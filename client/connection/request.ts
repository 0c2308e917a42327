/** Answers a request to a host's API, without a network. */
export type Handler = (request: Request) => Promise<Response>

/** A request with a JSON body, if there is one, and the length that says so: browsers let nobody set it, since they do when they send. */
export function requestOf(method: string, path: string, body?: unknown, more: RequestInit = {}): Request {
  const text = body === undefined || body instanceof Uint8Array ? body : JSON.stringify(body)
  const url = new URL(path, "http://localhost")
  const request = new Request(url, {
    ...more,
    method,
    ...(text !== undefined && { body: text as NonNullable<RequestInit["body"]> }),
  })
  const headers = new Headers(more.headers)
  if (text !== undefined) {
    headers.set("Content-Type", typeof text === "string" ? "application/json" : "application/x-tar")
    headers.set("Content-Length", String(Buffer.from(text).length))
  }
  return Object.defineProperty(request, "headers", { value: headers })
}
