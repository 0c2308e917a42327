import { describe, expect, it } from "vitest"
import { hours, seconds } from "../../../../core/instant.ts"
import { oldestPeer, releaseLabel } from "../../../../core/model/features.ts"
import type { Node } from "../../../../core/model/node.ts"
import { describeHost } from "../../../../sim/docker/engine/description.ts"
import { addTask, Bench, register } from "./bench.ts"

/** A leader whose worker has registered with this release, and runs a task. */
function registered(release: string): Bench {
  const bench = new Bench()
  bench.say({ ...register("a"), description: describeHost("worker-1", { labels: { [releaseLabel]: release } }) })
  bench.cycle((tx) => addTask(tx, "db", "running"))
  return bench
}

function change(bench: Bench, changed: (node: Node) => Node): void {
  bench.cycle((tx) => tx.update("nodes", changed(tx.get("nodes", "w1") ?? expect.unreachable())))
}

const refuse = (bench: Bench): void => bench.dispatcher.refusedNodes.refused("w1", "0.12.0")
const recover = (bench: Bench): void =>
  change(bench, (node) => ({ ...node, Status: { ...node.Status, IsUnseen: true } }))

it.each<[string, string, ReadonlyArray<(bench: Bench) => unknown>, string]>([
  ["of the previous release", oldestPeer, [], "down"],
  ["of an older release", "0.12.0", [], "unknown"],
  ["of an older release, after a recovery", "0.12.0", [recover], "down"],
  ["that asks for a link after a recovery", "0.12.0", [recover, refuse], "unknown"],
  ["that was downgraded", oldestPeer, [refuse], "unknown"],
  ["that was refused, and has registered since", oldestPeer, [refuse, (bench) => bench.join()], "down"],
  ["that was down before it was refused", oldestPeer, [(bench) => bench.pass(seconds(60)), refuse], "down"],
])("a silent node %s (%s) has its state under this leader and the next", (_, release, steps, State) => {
  const bench = registered(release)
  for (const step of steps) step(bench)
  bench.pass(seconds(60))
  expect(bench.nodeStatus()?.State).toBe(State)

  bench.lead(2)
  bench.pass(hours(48))
  expect([bench.nodeStatus()?.State, bench.state("db")]).toEqual([State, State === "down" ? "orphaned" : "running"])
})

describe("a node that is refused for its release", () => {
  function refused(): Bench {
    const bench = registered("0.12.0")
    bench.pass(seconds(60))
    return bench
  }

  it("has both ways to go on in its status", () => {
    expect(refused().nodeStatus()?.Message).toMatch(/0\.12\.0 is too old.*upgrade every node.*or stop the daemons/)
  })

  it("is ready once it is upgraded", () => {
    const bench = refused()
    bench.join()
    expect(bench.nodeStatus()).toEqual({ State: "ready", Addr: "10.0.0.2" })
  })

  it("is down once it is drained", () => {
    const bench = refused()
    const tx = bench.store.begin(bench.now)
    const node = tx.get("nodes", "w1") ?? expect.unreachable()
    tx.update("nodes", { ...node, Spec: { ...node.Spec, Availability: "drain" } })
    bench.store.apply(tx.changeSet(), bench.store.index + 1)
    expect(bench.dispatcher.wantsCycle(bench.now)).toBe(true)
    bench.cycle()
    expect(bench.nodeStatus()?.State).toBe("down")
    expect(bench.dispatcher.wantsCycle(bench.now)).toBe(false)
  })

  it("says so, although it was down before", () => {
    const bench = registered(oldestPeer)
    bench.pass(seconds(60))
    refuse(bench)
    bench.cycle()
    expect(bench.nodeStatus()).toMatchObject({ State: "down", RefusedRelease: "0.12.0" })
    expect(bench.dispatcher.wantsCycle(bench.now)).toBe(false)
  })
})
