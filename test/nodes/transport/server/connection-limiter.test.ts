import { describe, expect, it } from "vitest"
import { RateLimiter, TokenBucket } from "../../../../nodes/transport/connection/rate-limiter.ts"
import { networkOf } from "../../../../nodes/transport/server/connection-limiter.ts"

describe("The rate limiter's key", () => {
  it.each([
    ["10.0.0.1", "10.0.0.1"],
    ["::ffff:10.0.0.1", "10.0.0.1"],
    ["2001:db8:1:2:3:4:5:6", "2001:db8:1:2::/64"],
    ["2001:db8:1:2::9", "2001:db8:1:2::/64"],
    ["2001:db8::1", "2001:db8:0:0::/64"],
    ["fe80::1%eth0", "fe80:0:0:0::/64"],
    ["::1", "0:0:0:0::/64"],
  ])("for %s is %s", (address, network) => {
    expect(networkOf(address)).toBe(network)
  })
})

describe("A rate limit", () => {
  it("allows a burst, and then refills over time", () => {
    const bucket = new TokenBucket(3, 10, 0)
    expect([0, 0, 0, 0, 50, 100, 150, 300].map((now) => bucket.take(now))).toEqual([
      true,
      true,
      true,
      false,
      false,
      true,
      false,
      true,
    ])
    expect(bucket.isFull(499)).toBe(false)
    expect(bucket.isFull(500)).toBe(true)
  })

  it("returns the time to wait when a token is taken on credit", () => {
    const bucket = new TokenBucket(1, 10, 0)
    expect([bucket.takeOnCredit(0), bucket.takeOnCredit(0), bucket.takeOnCredit(0), bucket.takeOnCredit(1000)]).toEqual(
      [0, 100, 200, 0],
    )
  })

  it("can take several tokens on credit at once", () => {
    const bucket = new TokenBucket(10, 10, 0)
    expect([bucket.takeOnCredit(0, 10), bucket.takeOnCredit(0, 20), bucket.takeOnCredit(1000, 0)]).toEqual([
      0, 2000, 1000,
    ])
  })

  it("is separate for each address", () => {
    const rates = new RateLimiter(2, 0.001)
    expect(["a", "a", "a", "b", "a"].map((address) => rates.take(address))).toEqual([true, true, false, true, false])
  })
})
