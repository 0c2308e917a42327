// For `npm run mutate`, in Stryker's copy of the checkout.
import { resolve } from "node:path"
import { defineConfig } from "vitest/config"
import { plainExports } from "../support/plain-exports.ts"
import { loads } from "./imports.ts"

const tests: Array<string> = JSON.parse(process.env.DRYDOCK_MUTANT_TESTS ?? "[]")
const hasEngine = tests.some((path) => loads(path, "sim/docker/userland.ts"))

export default defineConfig({
  plugins: [plainExports()],
  resolve: { tsconfigPaths: true },
  test: {
    // One file starts the worker, whose runner then takes over.
    include: tests.slice(0, 1),
    runner: "test/mutants/runner.ts",
    // A thread ends with the process that Stryker kills after a timeout.
    pool: "threads",
    setupFiles: ["test/support/property-seed.ts", ...(hasEngine ? ["test/support/userland.ts"] : [])],
    env: { DRYDOCK_RECORDINGS: "off", DRYDOCK_ASSERTIONS: "fatal" },
    testTimeout: 120_000,
    hookTimeout: 120_000,
    reporters: [{}],
    cache: false,
    experimental: { fsModuleCache: true, fsModuleCachePath: resolve(".modules") },
  },
})
