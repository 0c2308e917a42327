import { relative } from "node:path"
import { expect, vi } from "vitest"
import { isLongChaos, tierOf } from "../tiers.ts"
import { hasAllSeeds } from "./runs.ts"

const path = relative(".", expect.getState().testPath ?? "")

/** A timeout ends a test that hangs. It is no demand on speed. */
function chooseTimeout(): number {
  const tier = tierOf(path)
  // Some planted bugs take over a thousand seeds to find.
  if (tier === "planted") return 1_500_000
  // A chaos test runs hundreds of clusters. One on engines has many steps, each with its own timeout (testbed/eventually.ts).
  const isLong = /^test\/sim\/.*\bchaos\b/.test(path) || isLongChaos(path) || tier === "engines"
  const local_ms = isLong ? 600_000 : 120_000
  // CI runs jobs side by side, and random tests make more runs with all seeds.
  return process.env.CI === "true" || hasAllSeeds ? 3 * local_ms : local_ms
}

const timeout_ms = chooseTimeout()
vi.setConfig({ testTimeout: timeout_ms, hookTimeout: timeout_ms })
