import { describe, expect, it } from "vitest"
import { complete } from "../../../core/work.ts"
import { diagnose } from "../../../nodes/diagnosis/diagnose.ts"
import { setRefused } from "../../../nodes/manager/dispatcher/node-records.ts"
import { World } from "../world.ts"

/** The service "db" runs on node1, which is refused for its release and so stops no container. */
function refused() {
  const world = new World()
  world.node("node1")
  const db = world.create("db")
  world.after(10).behave("app:1", { stop: 1e12 }).node("node2")
  world.commit((tx) => setRefused(tx, world.get("node1"), "0.12.0"))
  const started = () => world.tasks(db).flatMap(({ NodeID, Status }) => (Status.State === "running" ? NodeID : []))
  return { world, db, started }
}

describe("a task on a node that is refused for its release", () => {
  it("gets no successor in an update, until the node is given up", () => {
    const { world, db, started } = refused()
    world.image(db, "app:2")
    world.after(3_600).changeLeader().after(3_600)
    expect(started()).toEqual(["node1"])
    world.removeNode("node1").after(10)
    expect(started()).toEqual(["node2"])
  })

  it("is a problem whose advice names both ways to go on", () => {
    const { world } = refused()
    expect(complete(diagnose({ reader: world.store, now: world.now }))).toMatchObject([
      {
        Cause: expect.stringContaining("node1 is refused: it last ran Drydock 0.12.0"),
        Advice: expect.stringMatching(
          /upgrade every node to .* Or stop the daemons.*To move its tasks elsewhere, drain it/,
        ),
      },
    ])
  })
})
