import fc from "fast-check"
import { describe, expect, it } from "vitest"
import { replicas, World } from "../world.ts"

/** A node is named by its zone, its rack and a number, as in "ax1". */
function deployed(nodes: ReadonlyArray<string>, count: number, ...labels: ReadonlyArray<string>) {
  const world = new World()
  for (const id of nodes) world.node(id, { labels: { zone: id.slice(0, 1), rack: id.slice(1, 2) } })
  const Preferences = labels.map((label) => ({ Spread: { SpreadDescriptor: `node.labels.${label}` } }))
  const id = world.create("web", {
    ...replicas(count),
    TaskTemplate: { ContainerSpec: { Image: "app:1" }, Placement: { Preferences } },
  })
  world.run(1_000)

  const scale = (to: number): void => {
    world.scale(id, to)
    world.run(1_000)
  }
  const countIn = (prefix: string): number =>
    world.running(id).filter(({ NodeID }) => NodeID?.startsWith(prefix)).length
  return { world, id, scale, countIn }
}

const unevenZones = ["ax1", "ax2", "ax3", "ax4", "ax5", "bx1"]

describe("scaling down", () => {
  it("keeps as many replicas in a zone of one node as in a zone of five", () => {
    const { scale, countIn } = deployed(unevenZones, 10, "zone")
    scale(6)
    expect(["a", "b"].map(countIn)).toEqual([3, 3])
  })

  it("ignores the zones in a simulation of Docker's swarm, as moby/swarmkit 2320 reports", () => {
    const { world, scale, countIn } = deployed(unevenZones, 10, "zone")
    world.imitateSwarm()
    scale(6)
    expect(["a", "b"].map(countIn)).toEqual([5, 1])
  })

  it("ignores the zones without a preference", () => {
    const { scale, countIn } = deployed(unevenZones, 12)
    scale(6)
    expect(["a", "b"].map(countIn)).toEqual([5, 1])
  })

  it("removes replicas that do not run before it evens out the zones", () => {
    const { world, id, scale, countIn } = deployed(["ax1", "ax2"], 4, "zone")
    world.behaviours.set("app:1", { prepare: 60_000 })
    world.node("bx1", { labels: { zone: "b" } })
    scale(8)
    scale(5)
    expect(countIn("a")).toBe(4)
    expect(world.tasks(id).filter(({ DesiredState }) => DesiredState === "running")).toHaveLength(5)
  })

  it("leaves zones, the racks of each zone and the nodes of each rack within one replica, and moves no task", () => {
    const names = fc.uniqueArray(fc.stringMatching(/^[abc][xy][123]$/), { minLength: 2, maxLength: 9 })
    const sizes = fc.tuple(fc.integer({ min: 1, max: 10 }), fc.integer({ min: 1, max: 10 }))
    const property = fc.property(names, sizes, (nodes, [kept, removed]) => {
      const { world, id, scale, countIn } = deployed(nodes, kept + removed, "zone", "rack")
      const before = world.running(id).map(({ ID }) => ID)
      scale(kept)

      expect(world.running(id).filter(({ ID }) => before.includes(ID))).toHaveLength(kept)
      for (const depth of [0, 1, 2])
        for (const node of nodes) {
          const siblings = nodes.filter((other) => other.startsWith(node.slice(0, depth)))
          const counts = siblings.map((other) => countIn(other.slice(0, depth + 1)))
          expect(Math.max(...counts) - Math.min(...counts)).toBeLessThanOrEqual(1)
        }
    })
    fc.assert(property, { numRuns: 30 })
  })
})
