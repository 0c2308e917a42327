import { describe, expect, it } from "vitest"
import { namespaceLabel } from "../../../compose/index.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { bank, specsOf, succeeded } from "./stacks.ts"
import { hostsRunning, stack, TwoSwarms } from "./two-swarms.ts"

const later = stack({ db: "networks: [host]" }, "networks: { host: { external: true } }")

/** As a dashboard deploys: the whole spec, by the service's ID. */
function redeploy(site: TwoSwarms, spec: ServiceSpec): void {
  site.old.updateService(spec.Name, () => spec)
  site.old.run(15_000)
}

describe("a database that has moved", () => {
  it("is not started in the old swarm by its stack file or by scaling, while other stacks wait", async () => {
    const site = new TwoSwarms({ bank, later })
    const before = specsOf(site)
    expect((await site.migrate("--until", "bank")).output).toContain("Paused after bank")
    expect(site.old.service("bank_db").Spec.Labels).not.toHaveProperty([namespaceLabel])
    site.old.act({ do: "scale", service: "bank_db", replicas: 1 })
    site.old.run(15_000)
    expect(hostsRunning(site.old, "bank_db")).toEqual([])
    expect(await site.migrate("--back")).toEqual(succeeded)
    expect(specsOf(site)).toEqual(before)
  })

  it.each([1, 2])("is not started in the old swarm by %i rollbacks there", async (count) => {
    const site = new TwoSwarms({ bank, later })
    const before = specsOf(site)
    await site.migrate("--until", "bank")
    for (let n = 0; n < count; n++) {
      site.old.act({ do: "rollback", service: "bank_db" })
      site.old.run(15_000)
      expect(hostsRunning(site.old, "bank_db")).toEqual([])
    }

    expect(await site.migrate("--back")).toEqual(succeeded)
    expect(specsOf(site)).toEqual(before)
  })

  it("is stopped in the old swarm if something has started it there anyway", async () => {
    const site = new TwoSwarms({ bank, later })
    const { Spec } = site.old.service("bank_db")
    await site.migrate("--until", "bank")
    redeploy(site, Spec)
    expect(await site.migrate()).toEqual({ exitCode: 1, output: expect.stringContaining("bank_db RAN TWICE") })
    expect([hostsRunning(site.old, "bank_db"), hostsRunning(site.new, "bank_db")]).toEqual([[], ["node2"]])
    expect(await site.migrate("--finish")).toEqual(succeeded)
  })

  it("is reported although its second writer was killed, and no step is left to run", async () => {
    const site = new TwoSwarms({ bank, later })
    const { Spec } = site.old.service("bank_db")
    await site.migrate("--until", "bank")
    redeploy(site, { ...Spec, TaskTemplate: { ...Spec.TaskTemplate, RestartPolicy: { Condition: "none" } } })
    for (const { Status } of site.old.tasks("bank_db"))
      site.old.act({ do: "exit", host: "node2", container: Status.ContainerStatus?.ContainerID ?? "", exitCode: 0 })
    site.old.run(5_000)
    expect(hostsRunning(site.old, "bank_db")).toEqual([])

    expect((await site.migrate("--until", "bank")).output).toContain("bank_db RAN TWICE")
    expect(await site.migrate("--back")).toEqual(succeeded)
  })

  it("cannot start in the old swarm once all stacks have moved, nor too early on the way back", async () => {
    const site = new TwoSwarms({ bank })
    const { Spec } = site.old.service("bank_db")
    const nodes = () => site.old.nodes().map(({ Spec }) => Spec)
    const before = nodes()
    await site.migrate()
    let writers = 0
    site.observe = () => {
      writers = Math.max(writers, [site.old, site.new].flatMap((one) => hostsRunning(one, "bank_db")).length)
    }
    redeploy(site, Spec)
    expect((await site.migrate("--finish")).output).toContain("bank_db has been deployed to the old swarm again")
    expect(await site.migrate("--back")).toEqual(succeeded)
    expect([writers, hostsRunning(site.old, "bank_db"), nodes()]).toEqual([1, ["node2"], before])
  })
})
