import { expect, it } from "vitest"
import { type ClusterRun, eventually, runSchedule } from "../../../../sim/chaos/index.ts"
import type { Cluster } from "../../../../sim/index.ts"

function setup(cluster: Cluster): void {
  cluster.deploy({ text: 'services: { web: { image: "nginx:1.27", ports: ["8080:80"] } }' }, "shop")
  cluster.converge()
}

const steps = [{ do: "exit", service: "shop_web", wait_ms: 500 }] as const
const schedule = { target: "cluster", seed: 1, managers: 1, workers: 1, steps } as const

const serves = (within: "1s" | "1m") =>
  eventually<ClusterRun>("it serves", ({ cluster }) => cluster.fetch("http://localhost:8080/").status === 200, {
    within,
  })

it("eventually goes on waiting while its condition throws", () => {
  expect(runSchedule(schedule, [serves("1m")], { setup }).failure).toBeUndefined()
})

it("eventually quotes the last error once its time is up", () => {
  expect(runSchedule(schedule, [serves("1s")], { setup }).failure?.what).toMatch(
    /^it did not hold within 1000 ms after all faults had ended\. Its last error: .*Connection refused/,
  )
})

it("eventually refuses a condition that returns no boolean at once", () => {
  const forgetful = eventually("it serves", (() => {}) as never)

  expect(() => runSchedule(schedule, [forgetful], { setup })).toThrow("must return true or false")
})

it("eventually does not quote an error from before its condition could answer", () => {
  const isTeapot = eventually<ClusterRun>("it is a teapot", ({ cluster }) => {
    return cluster.fetch("http://localhost:8080/").status === 418
  })

  expect(runSchedule(schedule, [isTeapot], { setup }).failure?.what).toMatch(/after all faults had ended$/)
})

it("eventually quotes an error without its colours and other terminal escapes", () => {
  const throws = eventually("it serves", () => {
    throw new Error("\x1b[31mrefused\x1b[39m\x1b[2J\x07")
  })

  expect(runSchedule(schedule, [throws], { setup }).failure?.what).toMatch(/Its last error: refused\\u0007$/)
})
