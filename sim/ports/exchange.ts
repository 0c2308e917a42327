import * as Result from "effect/Result"
import type { Attempt } from "../docker/engine/networks/sandbox.ts"
import { formatRequest, message_max, parseResponse } from "../docker/http/message.ts"
import type { AppRequest, AppResponse } from "../docker/http/request.ts"
import type { FailureCode, Stream, StreamListener } from "./stream.ts"

export type HttpResult = Result.Result<AppResponse, FailureCode>

/** Receives the result of a request. `attempt` is undefined if no connection was attempted. */
export type OnEnd = (result: HttpResult, attempt: Attempt | undefined, request: AppRequest) => void

export const failureTexts: Readonly<Record<FailureCode, string>> = {
  ECONNREFUSED: "Connection refused",
  EHOSTUNREACH: "No route to host",
  ETIMEDOUT: "Connection timed out",
  ECONNRESET: "Connection reset by peer",
  EPROTO: "The response is not HTTP, or is too large",
}

/** Why a request counts as failed, such as "ECONNREFUSED" or "HTTP 502". Undefined for a status below 400. */
export function causeOfFailure(result: HttpResult): string | undefined {
  if (Result.isFailure(result)) return result.failure
  return result.success.status < 400 ? undefined : `HTTP ${result.success.status}`
}

/** Sends one HTTP request on a new connection, which the caller closes. `done` is called once, perhaps before this returns. */
export function exchange(connect: (listener: StreamListener) => Stream, request: AppRequest, done: OnEnd): Stream {
  let received = ""
  let isDone = false
  let attempt: Attempt | undefined
  const finish = (result: HttpResult): void => {
    if (isDone) return
    isDone = true
    done(result, attempt, request)
  }

  const stream = connect({
    attempted(made) {
      attempt = made
    },
    failed: (code) => finish(Result.fail(code)),
    data(data) {
      received += data
      const response = parseResponse(received, request.method, data === "")
      if (response) finish(Result.succeed(response))
      else if (!"HTTP/".startsWith(received.slice(0, 5)) || received.length > message_max) finish(Result.fail("EPROTO"))
      else if (data === "") finish(Result.fail("ECONNRESET"))
    },
  })
  stream.send(formatRequest(request))
  return stream
}
