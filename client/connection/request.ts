/** Answers a request to a host's API, without a network. */
export type Handler = (request: Request) => Promise<Response>

/**
 * Makes a request with an optional body, and its Content-Length. Browsers do not let code set that header, so the
 * headers are replaced.
 */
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
