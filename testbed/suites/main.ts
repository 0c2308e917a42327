// Runs seeds of a simulated suite until one fails, or all are done: node dist/testbed/suites/main.js SUITE --seeds 300
import * as Result from "effect/Result"
import { parseArguments } from "../../sim/chaos/arguments.ts"
import { clusterSuite } from "../../sim/chaos/cluster/run.ts"
import { type ChaosIo, type ChaosOptions, runChaos, runSuite } from "../../sim/chaos/runner.ts"
import { dependencySuite } from "./dependencies/run.ts"
import { servingSuite } from "./serving/run.ts"
import { shippingSuite } from "./shipping/run.ts"
import { sizeSuite } from "./sizes/run.ts"
import { stackSuite } from "./stacks/run.ts"
import { volumeSuite } from "./volumes/run.ts"
import { writerSuite } from "./writers/run.ts"

const suites: Readonly<Record<string, (options: ChaosOptions, io: ChaosIo) => boolean>> = {
  raft: runChaos,
  cluster: (options, io) => runSuite(clusterSuite, options, io),
  dependencies: (options, io) => runSuite(dependencySuite, options, io),
  serving: (options, io) => runSuite(servingSuite, options, io),
  shipping: (options, io) => runSuite(shippingSuite, options, io),
  sizes: (options, io) => runSuite(sizeSuite, options, io),
  stacks: (options, io) => runSuite(stackSuite, options, io),
  volumes: (options, io) => runSuite(volumeSuite, options, io),
  writers: (options, io) => runSuite(writerSuite, options, io),
}

const usage =
  "usage: npm run chaos -- [SUITE] [--seeds N] [--seed S] [--minutes M] [--steps I,J,...] [--clients I,J,...] [--log]"

const [name = "", ...words] = process.argv.slice(2)
const run = suites[name]
const wanted = parseArguments(words)
if (run === undefined || Result.isFailure(wanted)) {
  console.error(`${Result.isFailure(wanted) ? wanted.failure : `unknown suite: ${name}`}\n${usage}`)
  process.exitCode = 125
} else {
  const hasPassed = run(wanted.success, { print: (line) => console.log(line), now_ms: () => performance.now() })
  process.exitCode = hasPassed ? 0 : 1
}
