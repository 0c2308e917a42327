import type { IncomingMessage, ServerResponse } from "node:http"
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import { type ApiError, apiError } from "../../../../core/errors.ts"
import { jsonOr } from "../../../../core/unexpected.ts"
import type { UnixAddress } from "../../../engine/client/client.ts"
import { forward } from "./forward.ts"
import { readBody } from "./read-body.ts"
import { writeError } from "./write-error.ts"

/** The size limit of a body. It is ample for any request to create a container. */
const bodyBytes_max = 4 * 1024 * 1024

/** A request in the form that the engine gets. `release` is called when the request has ended. */
export interface Changed {
  readonly url: string
  readonly body: unknown
  readonly release: () => void
}

/** Changes a request. If it returns a status instead, the daemon has carried out the request itself. */
export type Change = (asked: {
  readonly url: string
  readonly body: unknown
}) => Effect.Effect<Changed | 200 | 204, ApiError>

/**
 * Proxies a request whose JSON body or URL has to be changed. A body that is not JSON is passed on as it is, so that
 * the engine reports the error.
 */
export function forwardChanged(
  engine: UnixAddress,
  request: IncomingMessage,
  response: ServerResponse,
  change: Change,
): void {
  readBody(request, response, bodyBytes_max, (body) => {
    const json = parse(body)
    if (json === undefined && body.length > 0) {
      forward(engine, request, response, { body })
      return
    }
    const asked = { url: request.url ?? "/", body: json }
    const changing = Effect.suspend(() => change(asked)).pipe(
      Effect.catchDefect((defect) =>
        Effect.fail(apiError(500, `the request could not be forwarded: ${String(defect)}`)),
      ),
    )
    void Effect.runPromise(Effect.result(changing)).then((changed) => {
      if (Result.isFailure(changed)) {
        writeError(response, changed.failure)
        return
      }
      if (typeof changed.success === "number") {
        response.writeHead(changed.success).end()
        return
      }
      const { url, body: wanted, release } = changed.success
      if (response.closed) release()
      else response.on("close", release)
      forward(engine, request, response, { url, body: wanted === json ? body : Buffer.from(JSON.stringify(wanted)) })
    })
  })
}

function parse(body: Buffer): unknown {
  return jsonOr(body.toString("utf8"))
}
