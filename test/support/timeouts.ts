import { relative } from "node:path"
import { expect, vi } from "vitest"
import { tiersOf } from "../tiers.ts"

// These tiers have tests of many steps. Each step's wait has its own timeout, and fails with the logs (testbed/eventually.ts).
const long = ["engines", "conformance", "browser", "planted"]
const isLong = tiersOf(relative(".", expect.getState().testPath ?? "")).some((tier) => long.includes(tier))

// A timeout ends a test that hangs. It is no demand on speed.
const timeout_ms = isLong ? 600_000 : 600_000
vi.setConfig({ testTimeout: timeout_ms, hookTimeout: timeout_ms })
