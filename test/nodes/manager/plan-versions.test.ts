import { expect, it } from "vitest"
import { Cluster } from "../../../sim/index.ts"

it("a dry run accepts the current version of a service in the middle of an update, and refuses an old one", () => {
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 1 })
  cluster.deploy(
    { text: "services: { web: { image: nginx, deploy: { replicas: 3, update_config: { delay: 1m } } } }" },
    "s",
  )
  cluster.converge()
  const old = cluster.service("s_web").Version.Index
  cluster.updateService("s_web", (spec) => ({ ...spec, TaskTemplate: { ...spec.TaskTemplate, ForceUpdate: 1 } }))
  cluster.run("10s")
  const { Spec, Version, UpdateStatus } = cluster.service("s_web")
  expect(UpdateStatus?.State).toBe("updating")
  const rollBack = (version: number) =>
    cluster.request({
      op: "plan",
      requests: [{ op: "service.update", name: "s_web", version, spec: Spec, rollback: true }],
    })
  expect(rollBack(Version.Index).Steps.filter(({ Action }) => Action === "start")).toHaveLength(3)
  expect(() => rollBack(old)).toThrow("update out of sequence")
})
