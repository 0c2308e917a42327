import { existsSync } from "node:fs"
import fc from "fast-check"
import { describe, expect, it } from "vitest"
import type { NodeSpec } from "../../../core/model/node.ts"
import type { Simulation } from "../../../sim/cluster/simulation.ts"
import { randomRuns } from "../../support/runs.ts"
import { journalOf, succeeded } from "./stacks.ts"
import { stack, TwoSwarms } from "./two-swarms.ts"

const hosts = ["node1", "node2", "node3"]
const identity = 'environment: ["MY_ID={{.Task.Slot}}"]'
const member = `${identity}, volumes: [data:/data]`
const volume = "volumes: { data: {} }"

/** A service that has grown by one replica at a time, on these hosts. */
function grownOn(order: ReadonlyArray<string>, keys = member, rest = volume): TwoSwarms {
  const site = new TwoSwarms({ s: stack({ zk: `${keys}, deploy: { replicas: 0 }` }, rest) }, hosts.length)
  const open = (isOpen: (host: string) => boolean): void => {
    for (const host of hosts) {
      const { ID, Version, Spec } = site.old.node(host)
      const spec = { ...Spec, Availability: isOpen(host) ? "active" : "pause" } as const
      site.old.request({ op: "node.update", name: ID, version: Version.Index, spec })
    }
  }
  for (const [index, next] of order.entries()) {
    open((host) => host === next)
    site.old.act({ do: "scale", service: "s_zk", replicas: index + 1 })
    site.old.run(5_000)
  }
  open(() => true)
  return site
}

/** The running containers, as "SLOT on HOST". */
const places = (cluster: Simulation): ReadonlyArray<string> =>
  cluster.world.hosts
    .flatMap(({ name, engine }) =>
      engine
        .containers()
        .filter(({ Name, State }) => Name.startsWith("s_zk.") && State.Status === "running")
        .map(({ Name }) => `${Name.split(".")[1]} on ${name}`),
    )
    .sort()

describe("replicas that have an identity and something on their hosts", () => {
  it("return to their own hosts when all fail at once after the move", async () => {
    const site = grownOn(["node3", "node1", "node2"])
    const before = places(site.old)
    expect(await site.migrate()).toEqual(succeeded)
    for (let round = 0; round < 3; round++) {
      for (const { name, engine } of site.new.world.hosts)
        for (const { Id } of engine.containers().filter(({ State }) => State.Status === "running"))
          site.new.act({ do: "exit", host: name, container: Id, exitCode: 1 })
      site.new.run(30_000)
      expect(places(site.new)).toEqual(before)
    }
    expect(site.new.tasks("s_zk")).toHaveLength(12)
  })

  it.each([
    ["a volume", member],
    ["a volume and no template", "volumes: [data:/data]"],
    ["a folder", `${identity}, volumes: [/tmp:/data]`],
  ])("wait for their own hosts with %s, also after the next deploy", async (_, keys) => {
    const site = grownOn(["node3", "node1", "node2"], keys)
    const before = places(site.old)
    expect(await site.migrate("--finish")).toEqual(succeeded)
    const { ID, Version, Spec } = site.new.service("s_zk")
    const spec = { ...Spec, Labels: {}, TaskTemplate: { ...Spec.TaskTemplate, ForceUpdate: 1 } }
    site.new.request({ op: "service.update", name: ID, version: Version.Index, spec, rollback: false })
    site.new.run(60_000)
    expect(places(site.new)).toEqual(before)

    const change = (fields: Partial<NodeSpec>): ReadonlyArray<string> => {
      const { ID, Version, Spec } = site.new.node("node3")
      site.new.request({ op: "node.update", name: ID, version: Version.Index, spec: { ...Spec, ...fields } })
      site.new.run(90_000)
      return places(site.new)
    }
    expect(change({ Availability: "drain" })).toEqual(["2 on node1", "3 on node2"])
    expect(
      site.new
        .tasks("s_zk")
        .map(({ Status }) => Status.Err)
        .join(),
    ).toContain("waiting for node3, whose label drydock.slot.s_zk")
    expect(change({ Availability: "active" })).toEqual(before)
    expect(change({ Availability: "drain" })).toHaveLength(2)
    expect(site.new.request({ op: "explain", name: "s_zk" }).Tasks[0]?.NearestChange).toEqual(["make node3 active"])
    expect(change({ Labels: {} })).toEqual(["2 on node1", "3 on node2"])
    expect(change({ Availability: "active", Labels: { "drydock.slot.s_zk": "1/3" } })).toEqual(before)
  })

  it.each(["labels", "mounts"])("fail over once all %s are removed", async (what) => {
    const site = grownOn(hosts)
    await site.migrate("--finish")
    for (const { ID, Version, Spec, Description } of site.new.nodes()) {
      const Availability = Description.Hostname === "node3" ? "drain" : "active"
      const spec = { ...Spec, Availability, ...(what === "labels" && { Labels: {} }) } as const
      site.new.request({ op: "node.update", name: ID, version: Version.Index, spec })
    }
    if (what === "mounts")
      site.new.updateService("s_zk", (spec) => ({
        ...spec,
        TaskTemplate: { ContainerSpec: { ...spec.TaskTemplate.ContainerSpec, Mounts: [] } },
      }))

    site.new.run(90_000)
    expect(places(site.new)).toHaveLength(3)
  })

  it("go back to their own hosts once all daemons have left the new swarm", async () => {
    const site = grownOn(["node3", "node1", "node2"])
    const before = places(site.old)
    const { Spec } = site.old.service("s_zk")
    await site.migrate()
    site.old.updateService("s_zk", () => Spec)

    await site.leave("node1")
    expect((await site.migrate("--back")).output).toContain("node2 is still in the new swarm")
    expect(places(site.old)).toEqual([])

    for (const host of hosts) await site.leave(host)
    expect(await site.migrate("--back")).toEqual(succeeded)
    expect(places(site.old)).toEqual(before)
  })

  it("never run on each other's hosts, there and back, wherever the command is killed", async () => {
    const order = fc.shuffledSubarray(hosts, { minLength: hosts.length })
    const kills = fc.tuple(fc.integer({ min: 10, max: 30 }), fc.integer({ min: 5, max: 30 }))
    const property = fc.asyncProperty(order, kills, async (order, [there, back]) => {
      const site = grownOn(order)
      const before = places(site.old)
      const { Spec } = site.old.service("s_zk")
      const seen = new Set<string>()
      site.observe = () => {
        for (const place of [...places(site.old), ...places(site.new)]) seen.add(place)
      }
      site.killAt = site.writes + there
      await site.migrate()
      expect(await site.migrate()).toEqual(succeeded)
      expect(places(site.new)).toEqual(before)
      expect(site.new.tasks("s_zk")).toHaveLength(hosts.length)
      expect(site.new.service("s_zk").Spec).toMatchObject({ Labels: Spec.Labels, Mode: Spec.Mode })
      expect(site.new.service("s_zk").Spec.TaskTemplate.Placement).toEqual(Spec.TaskTemplate.Placement)
      site.killAt = site.writes + back
      await site.migrate("--back")
      if (existsSync(journalOf(site))) expect(await site.migrate("--back")).toEqual(succeeded)
      expect(places(site.old)).toEqual(before)
      expect(site.old.service("s_zk").Spec).toEqual(Spec)
      expect([...seen].sort()).toEqual(before)
    })
    await fc.assert(property, { numRuns: randomRuns(4), unbiased: true, endOnFailure: true })
  })

  it.each([
    ["volumes named by the slot", "volumes: [data:/data]", 'volumes: { data: { name: "v{{.Task.Slot}}" } }'],
    ["a read-only volume", `${identity}, volumes: ["data:/data:ro"]`, volume],
    ["a host port", `${identity}, ports: [{ target: 80, published: 80, mode: host }]`, ""],
    ["a volume and no template", "volumes: [data:/data]", volume],
  ])("keep their hosts with %s", async (_, keys, rest) => {
    const site = grownOn(["node3", "node1", "node2"], keys, rest)
    expect(await site.migrate()).toEqual(succeeded)
    expect(places(site.new)).toEqual(["1 on node3", "2 on node1", "3 on node2"])
  })

  it.each([
    ["one replica", ["node3"], volume],
    ["a volume for each slot", ["node3", "node1"], 'volumes: { data: { name: "v{{.Task.Slot}}" } }'],
  ])("get homes in place of a constraint with %s, and go back to their hosts", async (_, order, rest) => {
    const site = grownOn(order, "volumes: [data:/data]", rest)
    const before = places(site.old)
    const { Spec } = site.old.service("s_zk")
    const moved = await site.migrate()
    expect(moved).toEqual(succeeded)
    expect(moved.output).toMatch(/s_zk gets the label\s+drydock.volume=stay/)
    expect(places(site.new)).toEqual(before)
    expect(site.new.service("s_zk").Spec.TaskTemplate.Placement).toEqual(Spec.TaskTemplate.Placement)
    const { Volumes } = site.new.request({ op: "volume.homes" })
    expect(Volumes.map(({ Policy, Home }) => `${Policy} ${Home}`)).toEqual(order.map((host) => `stay ${host}`))
    expect(await site.migrate("--back")).toEqual(succeeded)
    expect([places(site.old), site.old.service("s_zk").Spec]).toEqual([before, Spec])
  })

  it("are named in the plan with their hosts", async () => {
    const { output } = await grownOn(["node2", "node3", "node1"]).migrate("--dry-run")
    expect(output).toContain("Each slot keeps its host: 1 on node2, 2 on node3, 3 on node1")
  })

  it("are refused if two share a host", async () => {
    const { output } = await grownOn(["node2", "node1", "node1", "node3"]).migrate()
    expect(output).toMatch(/Fix these first.*s_zk: it has s_data on .* could start elsewhere/s)
  })

  it("are refused if their slots have gaps", async () => {
    const site = grownOn(hosts)
    site.rewrite = (text) => text.replaceAll('"Slot":2', '"Slot":4')
    expect((await site.migrate()).output).toMatch(/Fix these first.*slots 1, 3, 4, .*s_data/s)
  })

  it("are moved back if the new swarm has exchanged them", async () => {
    const site = grownOn(hosts)
    site.observe = (text) => {
      if (text?.includes("send new connections") && !text.includes("undoing"))
        site.rewrite = (answer) => answer.replaceAll('"Slot":1', '"Slot":9')
      if (text?.includes("undoing")) site.rewrite = undefined
    }
    expect((await site.migrate()).output).toMatch(/slots of s_zk were on node1, node2, node3 and are now.*not moved/s)
    expect(places(site.old)).toEqual(["1 on node1", "2 on node2", "3 on node3"])
  })
})
