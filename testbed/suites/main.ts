// Runs seeds of a simulated suite until one fails, or all are done: node dist/testbed/suites/main.js SUITE --seeds 300
// The threads that play the seeds run this file too.
import { parentPort } from "node:worker_threads"
import * as Result from "effect/Result"
import { parseArguments } from "../../sim/chaos/arguments.ts"
import { publicSuites, type Runner, runnerOf } from "../../sim/chaos/runner.ts"
import { type SeedJob, seedsOnThreads } from "../../sim/chaos/seed-threads.ts"
import { adviceSuite } from "./advice/run.ts"
import { dependencySuite } from "./dependencies/run.ts"
import { servingSuite } from "./serving/run.ts"
import { shippingSuite } from "./shipping/run.ts"
import { sizeSuite } from "./sizes/run.ts"
import { stackSuite } from "./stacks/run.ts"
import { volumeSuite } from "./volumes/run.ts"
import { writerSuite } from "./writers/run.ts"

const suites: Readonly<Record<string, Runner>> = {
  ...publicSuites,
  advice: runnerOf(adviceSuite),
  dependencies: runnerOf(dependencySuite),
  serving: runnerOf(servingSuite),
  shipping: runnerOf(shippingSuite),
  sizes: runnerOf(sizeSuite),
  stacks: runnerOf(stackSuite),
  volumes: runnerOf(volumeSuite),
  writers: runnerOf(writerSuite),
}

const usage =
  "usage: npm run chaos -- [SUITE] [--seeds N] [--seed S] [--minutes M] [--steps I,J,...] [--clients I,J,...] [--log]"

/** Runs the command line, and returns the exit code. */
async function main([name = "", ...words]: ReadonlyArray<string>): Promise<number> {
  const suite = suites[name]
  const wanted = parseArguments(words)
  if (suite === undefined || Result.isFailure(wanted)) {
    console.error(`${Result.isFailure(wanted) ? wanted.failure : `unknown suite: ${name}`}\n${usage}`)
    return 125
  }
  const io = { print: console.log, report: console.error, now_ms: () => performance.now() }
  const player = seedsOnThreads(name, wanted.success, new URL(import.meta.url))
  return (await suite.run(wanted.success, io, player)) ? 0 : 1
}

if (parentPort)
  parentPort.on("message", ({ suite, seed }: SeedJob) => parentPort?.postMessage(suites[suite]?.playSeed(seed)))
else process.exitCode = await main(process.argv.slice(2))
