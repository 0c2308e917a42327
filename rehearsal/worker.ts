// A thread of a ThreadPlayer. It receives a job, and sends back its outcome.
import { parentPort } from "node:worker_threads"
import { execute, type Job } from "./job.ts"

parentPort?.on("message", (job: Job) => parentPort?.postMessage(execute(job)))
