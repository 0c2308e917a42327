// A thread of a ThreadPool: one job in, its outcome out.
import { parentPort } from "node:worker_threads"
import { execute, type Job } from "./job.ts"

parentPort?.on("message", (job: Job) => parentPort?.postMessage(execute(job)))
