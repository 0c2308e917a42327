// docs/guides/troubleshooting.md, "Rebalance tasks": replicas with data that share a node needlessly.

import { describe, expect, it } from "vitest"
import { hours } from "../../../core/instant.ts"
import { problemsOf } from "../../nodes/diagnosis/diagnosed.ts"
import { MemberWorld, volume } from "./member-world.ts"

const rebalance = (world: MemberWorld, moves = 10, dryRun = false) => world.ask({ op: "rebalance", moves, dryRun })

describe("members with their own volumes on one node", () => {
  it("are reported, and parted by a rebalance one after the other", () => {
    const world = new MemberWorld()
    expect(problemsOf(world)).toMatchObject([
      { Level: "warning", Cause: expect.stringContaining("3 of the 3 replicas of shop_set have their data on node1") },
    ])
    expect(rebalance(world).Moves.map(({ Slot }) => Slot)).toEqual([3, 2])
    expect(world.converge(3, 2).serving).toEqual(["node1", "node1"])
    expect(world.finish(3).after(5).finish(2).after(5).serving).toEqual(["node1", "node2", "node3"])
    expect([problemsOf(world), rebalance(world).Moves]).toEqual([[], []])
  })

  it("stay in a dry run, whose plan has the copies", () => {
    const world = new MemberWorld()
    expect(rebalance(world, 1, true)).toMatchObject({ Moves: [{ From: "node1" }], Plan: { Moves: [{}] } })
    expect(world.moveOf(3)).toBeUndefined()
  })

  it("keep their majority if a moved member does not come up, and the next move is given up", () => {
    const world = new MemberWorld().behave("member:1", { start: hours(1) })
    rebalance(world)
    expect(world.converge(3, 2).finish(3).after(400).serving).toEqual(["node1", "node1"])
    expect(world.store.get("volumes", "set2")).toMatchObject({ Home: "node1", LastMove: { Result: "failed" } })
    expect(world.runningOf("set").filter(({ DrainWait }) => DrainWait)).toEqual([])
  })

  it.each<[string, () => MemberWorld]>([
    ["no other node is active", () => new MemberWorld().availability("node2", "pause").availability("node3", "drain")],
    ["their volumes stay", () => new MemberWorld(3, { Labels: { "drydock.volume": "stay" } })],
    ["they share another volume there", () => new MemberWorld(3, {}, [volume("logs", "/logs")])],
    ["they write to a host folder", () => new MemberWorld(3, {}, [{ Type: "bind", Source: "/srv/a", Target: "/a" }])],
  ])("are neither reported nor moved if %s", (_, make) => {
    const world = make()
    expect(problemsOf(world).filter(({ ID }) => ID.endsWith("crowded"))).toEqual([])
    expect(rebalance(world).Moves).toEqual([])
  })

  it("are spread no further than evenly", () => {
    const targets = rebalance(new MemberWorld(4)).Moves.map(({ To }) => To)
    expect(targets.sort()).toEqual(["node2", "node3"])
  })
})
