import { createServer } from "node:http"
import * as Effect from "effect/Effect"
import type * as Scope from "effect/Scope"
import { ListenError } from "../api/listen.ts"
import { type HostPort, showHostPort } from "../config.ts"

/** Serves GET /metrics until the scope ends. */
export const serveMetrics: (
  where: HostPort,
  scrape: () => Promise<string>,
) => Effect.Effect<void, ListenError, Scope.Scope> = Effect.fnUntraced(function* (where, scrape) {
  const server = createServer((request, response) => {
    if (request.method !== "GET" || request.url?.split("?", 1)[0] !== "/metrics") {
      response.writeHead(404).end("not found\n")
      return
    }
    scrape().then(
      (text) => response.writeHead(200, { "Content-Type": "text/plain; version=0.0.4; charset=utf-8" }).end(text),
      (error: unknown) => response.writeHead(500).end(`${String(error)}\n`),
    )
  })
  yield* Effect.acquireRelease(
    Effect.callback<void, ListenError>((resume) => {
      server.on("error", (error) => {
        const message = `cannot serve metrics on ${showHostPort(where)}: ${error.message}`
        resume(Effect.fail(new ListenError({ message })))
      })
      server.listen(where.port, where.host, () => resume(Effect.void))
    }),
    () =>
      Effect.sync(() => {
        server.close()
        server.closeAllConnections()
      }),
  )
})
