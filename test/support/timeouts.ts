import { relative } from "node:path"
import { expect, vi } from "vitest"
import { tiersOf } from "../tiers.ts"

// These tiers have tests of many steps. Each step's wait has its own timeout, and fails with the logs (testbed/eventually.ts).
const long = ["engines", "conformance", "planted"]
const path = relative(".", expect.getState().testPath ?? "")
// A chaos test runs hundreds of clusters.
const isLong = path.startsWith("test/sim/chaos/") || tiersOf(path).some((tier) => long.includes(tier))

// A timeout ends a test that hangs. It is no demand on speed.
const timeout_ms = isLong ? 600_000 : 120_000
vi.setConfig({ testTimeout: timeout_ms, hookTimeout: timeout_ms })
