import * as Result from "effect/Result"
import { describe, expect, it } from "vitest"
import { limits } from "../../../core/limits.ts"
import { clientRequest, forwardedRequest, replyTo } from "../../../nodes/manager/requests.ts"

const request = { op: "config.list", filters: {} } as const
const own = clientRequest(0, "process", { number: 1, request })
const forwarded = forwardedRequest(0, "m2", { id: "other.1", request })

/** A list of configs that is a little larger than a link takes. */
const list = Array.from({ length: 65 }, () => ({ Spec: { Data: "A".repeat(limits.forwardedAnswerBytes / 64) } }))

describe("a response that is too large for a link", () => {
  it("is refused with advice if the request was forwarded, and delivered to a local client", () => {
    expect(replyTo(forwarded, Result.succeed(list))).toMatchObject({
      type: "send",
      to: "m2",
      envelope: {
        outcome: { answer: { failure: { message: expect.stringContaining("send the request to the leader") } } },
      },
    })
    expect(replyTo(own, Result.succeed(list))).toEqual({ type: "reply", number: 1, answer: Result.succeed(list) })
  })

  it("does not affect a shorter list, which is forwarded", () => {
    const short = Result.succeed(list.slice(0, 60))
    expect(replyTo(forwarded, short)).toMatchObject({ envelope: { outcome: { type: "answered", answer: short } } })
  })
})
