import { expect, it } from "vitest"
import { checkResultOf } from "../../../nodes/agent/check-result.ts"

const ofNode = `node:internal/deps/undici/undici:13510
      Error.captureStackTrace(err);
            ^

TypeError: fetch failed
    at node:internal/deps/undici/undici:13510:13 {
  [cause]: Error: connect ECONNREFUSED 10.0.1.2:80
      at TCPConnectWrap.afterConnect [as oncomplete] (node:net:1636:16) {
    errno: -111,
    syscall: 'connect',
    port: 80
  }
}

Node.js v22.14.0
`

it.each([
  ["the error above a stack trace", ofNode, "[cause]: Error: connect ECONNREFUSED 10.0.1.2:80"],
  ["its last line, if none is an error", "<p>A name is required</p>\nthe cart is empty\n", "the cart is empty"],
  ["its exit code, if it is silent", "\n", "it printed nothing, and exited with code 139"],
])("the reason of a failing check is %s", (_, failedCheck, Reason) => {
  expect(checkResultOf(true, { op: "health", failedCheck, exitCode: 139 }, undefined)).toMatchObject({ Reason })
})
