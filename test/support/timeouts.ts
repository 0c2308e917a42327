import { relative } from "node:path"
import { expect, vi } from "vitest"
import { tiersOf } from "../tiers.ts"
import { hasAllSeeds } from "./runs.ts"

// These tiers have tests of many steps. Each step's wait has its own timeout, and fails with the logs (testbed/eventually.ts).
const long = ["engines", "conformance"]
const path = relative(".", expect.getState().testPath ?? "")

/** A timeout ends a test that hangs. It is no demand on speed. */
function chooseTimeout(): number {
  const tiers = tiersOf(path)
  // CI runs these at a low priority, beside other jobs.
  if (tiers.includes("planted")) return 1_500_000
  // A chaos test runs hundreds of clusters.
  const isLong = /^test\/sim\/.*\bchaos\b/.test(path) || tiers.some((tier) => long.includes(tier))
  const local_ms = isLong ? 600_000 : 120_000
  // CI runs jobs side by side, and random tests make more runs with all seeds.
  return process.env.CI === "true" || hasAllSeeds ? 3 * local_ms : local_ms
}

const timeout_ms = chooseTimeout()
vi.setConfig({ testTimeout: timeout_ms, hookTimeout: timeout_ms })
