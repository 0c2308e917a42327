import { expect, it } from "vitest"
import { seconds } from "../../../core/instant.ts"
import { Cluster } from "../../../sim/index.ts"

it("a manager that has lost its log elects no manager that lacks a write", () => {
  const cluster = new Cluster({ seed: 1, managers: 3, workers: 0 })
  cluster.converge()
  cluster.crash("manager3")
  cluster.run(seconds(5))
  cluster.request({ op: "config.create", spec: { Name: "acknowledged", Data: "eA==" } })
  for (const host of ["manager1", "manager2"]) cluster.crash(host)
  cluster.world.host("manager2")?.loseRaftStorage()

  for (const host of ["manager2", "manager3"]) cluster.start(host)
  cluster.run(seconds(30))
  expect(cluster.leader()).toBeUndefined()

  cluster.start("manager1")
  cluster.run(seconds(30))
  expect(cluster.request({ op: "config.list", filters: {} }).map(({ Spec }) => Spec.Name)).toEqual(["acknowledged"])
})
