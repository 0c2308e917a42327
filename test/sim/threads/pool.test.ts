import { expect, it, onTestFinished } from "vitest"
import { type StartThread, ThreadPool } from "../../../sim/threads/pool.ts"
import { workersOf } from "../../../sim/threads/workers.ts"

function poolOf(start: StartThread): ThreadPool {
  const pool = new ThreadPool(start)
  onTestFinished(() => pool.close())
  pool.addThread()
  return pool
}

const program = (source: string) => workersOf(new URL(`data:text/javascript,${encodeURIComponent(source)}`))

it("a job runs on a new thread if the only one has died while it was idle", async () => {
  const kills: Array<() => void> = []
  const pool = poolOf((done, failed) => {
    let isAlive = true
    kills.push(() => {
      isAlive = false
      failed(new Error("out of memory"))
      failed(new Error("exited"))
    })
    return { post: (job) => isAlive && queueMicrotask(() => done(job)), end: async () => {} }
  })
  kills[0]?.()
  expect([await pool.run("job"), pool.threads, kills.length]).toEqual(["job", 1, 2])
})

it("a job fails if its thread exits without an error, and the next one runs", async () => {
  const pool = poolOf(
    program(`import { parentPort } from "node:worker_threads"
      parentPort.on("message", (job) => (job === "exit" ? process.exit(3) : parentPort.postMessage(job)))`),
  )
  await expect(pool.run("exit")).rejects.toThrow("exited with code 3")
  expect(await pool.run("next")).toBe("next")
})

it("each job fails if the threads' program cannot start", async () => {
  const pool = poolOf(program('throw new Error("broken")'))
  for (const job of [1, 2]) await expect(pool.run(job)).rejects.toThrow("broken")
})
