import { describe, expect, it } from "vitest"
import { limits } from "../../../../core/limits.ts"
import type { LocalView } from "../../../../nodes/api/backend.ts"
import { infoWarnings } from "../../../../nodes/api/docker/swarm-section.ts"
import { StoreWatch } from "../../../../nodes/daemon/health/store-watch.ts"
import { makeLog } from "../../../../nodes/daemon/logging/log.ts"

describe("the store's size", () => {
  it("is logged once each when it is nearly full, is full, and has room again", () => {
    const lines: Array<string> = []
    const log = makeLog({ level: "info", format: "text", write: (line) => lines.push(line), now: () => 0 })
    const watch = new StoreWatch(log)
    for (const share of [0.1, 0.79, 0.81, 0.79, 0.85, 1, 0.99, 1.01, 0.7, 0.1]) watch.observe(share * limits.storeBytes)
    expect(lines.map((line) => line.slice(25).trimEnd())).toEqual([
      expect.stringMatching(/^WARN {2}.* has 389 of 480 MiB\. When it is full, nothing can be created until/),
      expect.stringMatching(/^WARN {2}.* has 480 of 480 MiB\. Nothing can be created until/),
      expect.stringMatching(/^INFO {2}.* has room again$/),
    ])
  })
})

describe("the warnings of GET /info", () => {
  const local = (warnings: ReadonlyArray<string>) => ({ warnings }) as unknown as LocalView

  it("are the engine's and the cluster's, and null where there are none", () => {
    expect(infoWarnings(["WARNING: No swap limit support"], local(["the store fills up"]))).toEqual([
      "WARNING: No swap limit support",
      "WARNING: the store fills up",
    ])
    expect(infoWarnings(null, local([]))).toBe(null)
  })
})
