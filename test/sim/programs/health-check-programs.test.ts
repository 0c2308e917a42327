import { expect, it } from "vitest"
import { Cluster } from "../../../sim/index.ts"

it.each(["true", "/bin/true"])("the health check %s fails in an image that lacks the program", (program) => {
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 0 })
  const ContainerSpec = { Image: "gcr.io/distroless/static", Healthcheck: { Test: ["CMD", program], Interval: 2e9 } }
  cluster.createService({ Name: "app", TaskTemplate: { ContainerSpec } })
  expect(() => cluster.converge()).toThrow(/health/)
})
