// Runs seeds until one fails, or all are done: node dist/sim/chaos/main.js [--cluster] --seeds 300
import * as Result from "effect/Result"
import { parseArguments, usage } from "./arguments.ts"
import { runChaos } from "./runner.ts"

const wanted = parseArguments(process.argv.slice(2))
if (Result.isFailure(wanted)) {
  console.error(`${wanted.failure}\n${usage}`)
  process.exitCode = 125
} else {
  const ok = runChaos(wanted.success, { print: (line) => console.log(line), now_ms: () => performance.now() })
  process.exitCode = ok ? 0 : 1
}
