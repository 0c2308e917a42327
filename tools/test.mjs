// Builds, then runs tiers of tests: npm test -- [--tier NAME,...] [VITEST'S ARGUMENTS]
// test/tiers.ts says which tests each tier has.
import { ensure, runNode } from "./run-built.mjs"

/** Tiers that share one run of vitest have the same arguments. */
const argumentsOf = {
  "in-process": "",
  processes: "",
  engines: "",
  conformance: "",
  browser: "",
  // They replace modules, which the files of one worker otherwise share.
  planted: "--isolate",
  install: "--config=test/install/vitest.config.ts",
}

const args = process.argv.slice(2)
const at = args.indexOf("--tier")
const tiers = at < 0 ? ["in-process", "processes"] : (args.splice(at, 2)[1] ?? "").split(",")
const unknown = tiers.find((tier) => !Object.hasOwn(argumentsOf, tier))
if (unknown !== undefined) {
  console.error(`unknown tier "${unknown}"; there are ${Object.keys(argumentsOf).join(", ")}`)
  process.exit(2)
}

ensure()
for (const own of new Set(tiers.map((tier) => argumentsOf[tier]))) {
  const chosen = tiers.filter((tier) => argumentsOf[tier] === own)
  const hasEngines = chosen.some((tier) => ["engines", "conformance", "install"].includes(tier))
  const env = { DRYDOCK_TIERS: chosen.join(), DRYDOCK_ENGINES: hasEngines ? "real" : "simulated" }
  const code = await runNode(["node_modules/vitest/vitest.mjs", "run", ...(own ? [own] : []), ...args], env)
  if (code !== 0) process.exitCode = code
}
