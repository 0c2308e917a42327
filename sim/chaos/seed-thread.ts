// A thread of `drydock chaos`. It receives a seed, and sends back its run.
import { parentPort } from "node:worker_threads"
import { publicSuites } from "./runner.ts"
import type { SeedJob } from "./seed-threads.ts"

parentPort?.on("message", ({ suite, seed }: SeedJob) =>
  parentPort?.postMessage(publicSuites[suite === "cluster" ? "cluster" : "raft"].playSeed(seed)),
)
