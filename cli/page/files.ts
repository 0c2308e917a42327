import { existsSync, readFileSync } from "node:fs"
import type { IncomingMessage, ServerResponse } from "node:http"
import { extname, join, normalize } from "node:path"

const types: Readonly<Record<string, string>> = {
  ".html": "text/html; charset=utf-8",
  ".js": "text/javascript",
  ".bin": "application/octet-stream",
  ".css": "text/css",
  ".json": "application/json",
  ".svg": "image/svg+xml",
}

/**
 * Answers a request for a file of the built page, compressed if the browser can read that. Returns false if there is no
 * such file of a known type, or the method is neither GET nor HEAD.
 */
export function serveFile(folder: string, request: IncomingMessage, response: ServerResponse): boolean {
  const path = decoded((request.url ?? "/").replace(/[?#].*$/, ""))
  if (path === undefined || (request.method !== "GET" && request.method !== "HEAD")) return false
  const name = normalize(path === "/" ? "/index.html" : path)
  const type = types[extname(name)]
  const file = join(folder, name)
  if (type === undefined || name.includes("..") || !existsSync(file)) return false
  const isPacked = /\bbr\b/.test(String(request.headers["accept-encoding"])) && existsSync(`${file}.br`)
  const body = readFileSync(isPacked ? `${file}.br` : file)
  response.writeHead(200, {
    "Content-Type": type,
    "Content-Length": body.length,
    Vary: "Accept-Encoding",
    "X-Content-Type-Options": "nosniff",
    // The names of assets change with their content.
    "Cache-Control": name.startsWith("/assets/") ? "max-age=31536000, immutable" : "no-cache",
    ...(isPacked && { "Content-Encoding": "br" }),
  })
  response.end(request.method === "HEAD" ? undefined : body)
  return true
}

function decoded(path: string): string | undefined {
  try {
    return decodeURIComponent(path)
  } catch {
    return undefined
  }
}
