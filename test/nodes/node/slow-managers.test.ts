import * as Result from "effect/Result"
import { describe, expect, it, vi } from "vitest"
import { hours, minutes, seconds } from "../../../core/instant.ts"
import { CertificateRenewer } from "../../../nodes/node/certificate-renewer.ts"
import { JoinClient } from "../../../nodes/node/join-client.ts"
import type { NodeRuntime } from "../../../nodes/node/node-runtime.ts"
import { startReadyTimeout } from "../../../nodes/node/ready-timeout.ts"
import { newHost } from "./host.ts"
import { identity } from "./identity.ts"

const certificate = { ...identity.certificate, expiresAt: hours(100) }
const granted = Result.succeed({ admission: identity, certificate })

describe("a joining host", () => {
  function join(remotes: ReadonlyArray<string>) {
    const { platform, obtain } = newHost()
    const events = { admitted: vi.fn(), refused: vi.fn(), reached: vi.fn() }
    new JoinClient(platform, { remotes, token: "", availability: "active", ...events }).start()
    return { ...events, requests: obtain.mock.calls }
  }

  it("asks each slow manager once, and takes the first answer however late it is", () => {
    const { requests, admitted } = join(["a", "b"])
    vi.advanceTimersByTime(minutes(1))
    expect(requests.map(([{ remote }]) => remote)).toEqual(["a", "b"])
    for (const [, answer] of requests) answer(granted)
    expect(admitted).toHaveBeenCalledOnce()
  })

  it("asks again after a request has timed out, and counts only the first contact as progress", () => {
    const { requests, reached } = join(["a"])
    vi.advanceTimersByTime(minutes(1))
    requests[0]?.[1](undefined)
    vi.advanceTimersByTime(seconds(5))
    expect(requests).toHaveLength(2)
    for (const [request] of requests) request.reached?.()
    expect(reached).toHaveBeenCalledOnce()
  })
})

describe("the client of a join", () => {
  it.each([
    ["20 s after the last progress", seconds(45), seconds(65)],
    ["after five minutes, although there is progress", hours(1), minutes(5)],
  ])("gets a timeout %s", (_, progress_ms, expected_ms) => {
    const { platform } = newHost()
    const runtime = {
      storage: { whenStored: (done: (isDurable: boolean) => void) => done(true) },
      get progressAt() {
        return Math.min(Date.now(), progress_ms)
      },
    }
    const timeouts: Array<number> = []
    const cancel = startReadyTimeout(platform, runtime as NodeRuntime, () => {
      timeouts.push(Date.now())
      cancel()
    })
    vi.advanceTimersByTime(hours(1))
    expect(timeouts).toEqual([expected_ms])
  })
})

describe("a renewal", () => {
  function startRenewal() {
    const { platform, renew } = newHost()
    const renewed = vi.fn()
    const none = () => undefined
    const options = { identity: () => identity, authority: none, problem: none, rejected: none, renewed }
    new CertificateRenewer(platform, options).setDesired({ role: "worker" })
    return { renewed, requests: renew.mock.calls }
  }

  it("takes the answer of a manager that needed a minute", () => {
    const { renewed, requests } = startRenewal()
    vi.advanceTimersByTime(minutes(1))
    expect(requests).toHaveLength(1)
    requests[0]?.[1](granted)
    expect(renewed).toHaveBeenCalledWith(expect.objectContaining({ certificate }))
  })

  it("is repeated after five minutes without an answer", () => {
    const { requests } = startRenewal()
    vi.advanceTimersByTime(minutes(5))
    expect(requests).toHaveLength(2)
  })
})
