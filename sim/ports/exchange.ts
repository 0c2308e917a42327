import * as Result from "effect/Result"
import { formatRequest, message_max, parseResponse } from "../docker/http/message.ts"
import type { AppRequest, AppResponse } from "../docker/http/request.ts"
import type { FailureCode, Stream, StreamListener } from "./stream.ts"

export type HttpResult = Result.Result<AppResponse, FailureCode>

export const failureTexts: Readonly<Record<FailureCode, string>> = {
  ECONNREFUSED: "Connection refused",
  EHOSTUNREACH: "No route to host",
  ETIMEDOUT: "Connection timed out",
  ECONNRESET: "Connection reset by peer",
  EPROTO: "The response is not HTTP, or is too large",
}

/** Sends one HTTP request on a new connection, which the caller closes. `done` is called once, perhaps before this returns. */
export function exchange(
  connect: (listener: StreamListener) => Stream,
  request: AppRequest,
  done: (result: HttpResult) => void,
): Stream {
  let received = ""
  let isDone = false
  const finish = (result: HttpResult): void => {
    if (isDone) return
    isDone = true
    done(result)
  }

  const stream = connect({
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
