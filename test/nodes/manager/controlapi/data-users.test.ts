import { describe, expect, it } from "vitest"
import { Cluster } from "../../../../sim/index.ts"

describe.each(["secret", "config"] as const)("a %s that an update drops", (kind) => {
  function rotating(orchestrator: "drydock" | "swarm" = "drydock") {
    const cluster = new Cluster({ seed: 1, managers: 1, workers: 1, orchestrator })
    for (const Name of ["key_v1", "key_v2"]) cluster.request({ op: `${kind}.create`, spec: { Name, Data: btoa(Name) } })
    function deploy(name: string, more = {}): void {
      const update_config = { delay: "20s", monitor: "10s", failure_action: "rollback" }
      const app = { image: "nginx:1.27", [`${kind}s`]: ["key"], deploy: { replicas: 2, update_config }, ...more }
      const file = { services: { app }, [`${kind}s`]: { key: { external: true, name } } }
      cluster.deploy({ text: JSON.stringify(file) }, "shop")
    }
    deploy("key_v1")
    cluster.converge()
    const remove = () => cluster.request({ op: `${kind}.remove`, name: "key_v1" })
    function rollBack() {
      const { ID, Version, Spec } = cluster.service("shop_app")
      return cluster.request({ op: "service.update", name: ID, version: Version.Index, spec: Spec, rollback: true })
    }
    return { cluster, deploy, remove, rollBack }
  }

  it("can be removed only after the update, and a rollback is then refused by its name", () => {
    const { cluster, deploy, remove, rollBack } = rotating()
    deploy("key_v2")
    do {
      expect(remove).toThrow("in use by the following service: shop_app, until the update has completed")
      cluster.run("2s")
    } while (cluster.service("shop_app").UpdateStatus?.State !== "completed")
    cluster.converge()
    remove()
    expect(rollBack).toThrow(`cannot roll back: ${kind} key_v1 of the previous spec was removed`)
    cluster.run("1m")
    expect(cluster.containers("shop_app")).toHaveLength(2)
  })

  it("can be removed once no task uses it, if the update does not roll back by itself", () => {
    const { cluster, remove } = rotating()
    cluster.run("5m")
    const { ID, Version, Spec } = cluster.service("shop_app")
    const TaskTemplate = { ContainerSpec: { Image: "nginx:1.27" } }
    const spec = { ...Spec, TaskTemplate, UpdateConfig: { Parallelism: 0, Monitor: 600e9 } }
    cluster.request({ op: "service.update", name: ID, version: Version.Index, spec, rollback: false })
    cluster.run("1m")
    expect(cluster.service("shop_app").UpdateStatus?.State).toBe("updating")
    expect(remove).not.toThrow()
  })

  it("cannot be removed while a task of two updates ago uses it", () => {
    const { deploy, remove } = rotating()
    deploy("key_v2")
    deploy("key_v2", { environment: ["A=1"] })
    expect(remove).toThrow("in use by the following service: shop_app")
  })

  it("can be removed with its service, while the tasks are still stopping", () => {
    const { cluster, deploy, remove } = rotating()
    deploy("key_v2")
    cluster.request({ op: "service.remove", name: "shop_app" })
    expect(remove).not.toThrow()
  })

  it("can be removed at once on Docker's swarm, which also rolls back to it", () => {
    const { deploy, remove, rollBack } = rotating("swarm")
    deploy("key_v2")
    remove()
    expect(rollBack).not.toThrow()
  })
})
