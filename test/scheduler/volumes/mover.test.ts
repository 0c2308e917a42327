// The states are those of scheduler/data/README.md, "States of a move".

import { describe, expect, it } from "vitest"
import { minutes } from "../../../core/instant.ts"
import type { VolumeRecord } from "../../../core/model/volume.ts"
import { changeVolume } from "../../../scheduler/volumes/records.ts"
import { on } from "../../nodes/manager/stacks/stack-world.ts"
import { database, MovingWorld } from "./moving-world.ts"

type Story = (world: MovingWorld) => unknown
type Row = readonly [behaviour: string, expected: string, story: Story]

/** As in "copying to node2", "waiting: node2 is down" or "moved". */
function describeMove({ Move, Stuck, LastMove }: VolumeRecord): string {
  if (Move?.IsHalted) return "halted"
  if (Move && Move.State !== "waiting") return `${Move.State} to ${Move.To}`
  if (Stuck) return Move ? "waiting for a target" : "stuck"
  const [state, error] = Move ? [Move.State, Move.Error] : [LastMove?.Result ?? "settled", LastMove?.Error]
  return error ? `${state}: ${error}` : state
}

/** A node has capacity for only one such task. */
const large = { resources: { reservations: { memory: "10G" } } }

function expectMove(_: string, expected: string, story: Story): void {
  const world = new MovingWorld(large)
  story(world)
  expect([world.volume("data"), world.volume("logs")].map(describeMove)).toEqual([expected, expected])
}

const copying = "copying to node2"
const diskError = { state: "failed", error: "disk error" } as const
const importing = { Import: { ID: "import1", To: "node1" } }
const finished = { state: "finished", digest: "a" } as const

const fillNode2 = (world: MovingWorld) =>
  world.deployStack({ filler: { image: "filler:1", deploy: { ...large, ...on("node2") } } }).after(1)
function shrinkNode2(world: MovingWorld): MovingWorld {
  const Resources = { NanoCPUs: 1e9, MemoryBytes: 2 ** 30 }
  world.changeNode("node2", (node) => ({ ...node, Description: { ...node.Description, Resources } }))
  return world
}
const withPolicy = (world: MovingWorld, policy: string) =>
  world.edit("db", (spec) => ({ ...spec, Labels: { ...spec.Labels, "drydock.volume": policy } }))
const withoutTarget = (world: MovingWorld) => world.availability("node2", "pause").drain()

function recorded(world: MovingWorld, fields: Partial<VolumeRecord>): MovingWorld {
  world.commit((tx) => changeVolume(tx, "shop_logs", fields))
  return world
}

describe("a move", () => {
  it.each<Row>([
    ["begins when the home is drained", copying, (world) => world.drain()],
    ["begins when constraints exclude the home", copying, (world) => world.deployStack({ db: database(on("node2")) })],
    ["does not begin when the home is paused", "settled", (world) => world.availability("node1", "pause")],
    ["does not begin for volumes that are to stay", "settled", (world) => withPolicy(world, "stay").drain()],
    ["does not begin while the home is down", "settled", (world) => world.down("node1").drain()],
    ["begins when the drained home is back", copying, (world) => world.down("node1").drain().up("node1")],
    ["does not begin while one volume is imported", "settled", (world) => recorded(world, importing).drain()],
    ["is cancelled with its drain", "cancelled", (world) => world.drain().availability("node1", "active")],
    [
      "outlasts its drain once the tasks stop",
      "stopping to node2",
      (world) => world.drain().reach("stopping").availability("node1", "active"),
    ],
    ["is cancelled when the volumes become per-node", "cancelled", (world) => withPolicy(world.move(), "per-node")],
    [
      "is cancelled by an import",
      "cancelled: shop_logs is being imported",
      (world) => recorded(world.move(), importing),
    ],
    [
      "fails when one volume goes missing",
      "failed: shop_logs is missing at its home",
      (world) => recorded(world.move(), { Missing: true }),
    ],
  ])("%s: %s", expectMove)
})

describe("volumes without a target", () => {
  const reopened = (world: MovingWorld) => withoutTarget(world).after(5).availability("node2", "active")

  it.each<Row>([
    ["stay at their home", "stuck", (world) => withoutTarget(world).after(60)],
    [
      "are no longer stuck when the drain ends",
      "settled",
      (world) => withoutTarget(world).availability("node1", "active"),
    ],
    ["search at most once a second", "stuck", (world) => reopened(world).after(0.9)],
    ["move a second after a node has opened", copying, (world) => reopened(world).after(1)],
    [
      "do not put that off for further changes",
      copying,
      (world) => reopened(world).after(0.5).label("node2", { a: "b" }).after(0.5),
    ],
    [
      "move when their service needs less capacity",
      copying,
      (world) => fillNode2(world).drain().after(5).deployStack({ db: database() }).after(1),
    ],
    [
      "move when a task that was in the way has stopped",
      copying,
      (world) => fillNode2(world).behave("filler:1", { stop: 5_000 }).drain().setReplicas("filler", 0).after(6),
    ],
  ])("%s: %s", expectMove)
})

describe("after an election, a move", () => {
  const elected = (world: MovingWorld) => world.join("node3").elect().register("node1", "node2")

  it.each<Row>([
    ["waits for its home to register", "waiting", (world) => world.elect().register("node2").drain().after(10)],
    ["waits for all possible targets", "waiting", (world) => elected(world).drain().after(4.9)],
    ["waits for them only five seconds", copying, (world) => elected(world).drain().after(5)],
    [
      "goes on within a second of the last one",
      copying,
      (world) => elected(world).drain().after(0.5).register("node3").after(0.5),
    ],
    [
      "does not wait if the user chose the target",
      copying,
      (world) => elected(world.move("node2").reports("To", diskError)).after(2),
    ],
    [
      "is not given up while its only target is unknown",
      "waiting for a target",
      (world) => world.elect().register("node1").drain().after(10),
    ],
    [
      "is not given up while its chosen target is unknown",
      "waiting for a target",
      (world) => world.move("node2").reports("To", diskError).elect().register("node1").after(10),
    ],
    [
      "stops no task while its target is unknown",
      copying,
      (world) => world.drain().elect().register("node1").reach("stopping"),
    ],
    [
      "stops no task while its home is unknown",
      copying,
      (world) => world.drain().elect().register("node2").reach("stopping"),
    ],
    [
      "has its whole time limit again",
      "finishing to node2",
      (world) => world.drain().reach("finishing").after(50).changeLeader().after(50),
    ],
  ])("%s: %s", expectMove)
})

describe("an attempt", () => {
  const slowToStop = (world: MovingWorld) =>
    world
      .behave("db:1", { stop: minutes(5) })
      .drain()
      .reach("stopping")
  const finishing = (world: MovingWorld) => world.drain().reach("finishing")
  const halfReported = (world: MovingWorld) =>
    finishing(world).reports("From", finished).reports("To", finished, ["data"])

  it.each<Row>([
    ["may copy for as long as it takes", copying, (world) => world.drain().after(3_600)],
    [
      "copies until every volume has caught up",
      copying,
      (world) => world.drain().reports("From", { state: "converged" }, ["data"]),
    ],
    ["fails when its target goes down", "waiting: node2 is down", (world) => world.drain().down("node2")],
    ["keeps its capacity on the target", "stopping to node2", (world) => fillNode2(world.drain()).reach("stopping")],
    [
      "stops no task if its target has lost that capacity",
      "waiting: node2: 9 GiB short",
      (world) => shrinkNode2(world.drain()).join("node3").reach("stopping"),
    ],
    ["gives the tasks their grace period and a minute", "stopping to node2", (world) => slowToStop(world).after(69.9)],
    ["fails if they take longer", "waiting: its tasks did not stop in time", (world) => slowToStop(world).after(70)],
    ["gives the last pass a minute", "finishing to node2", (world) => finishing(world).after(59.9)],
    [
      "fails if that takes longer",
      "waiting: the last pass did not finish in time",
      (world) => finishing(world).after(60),
    ],
    ["waits for the source's digest", "finishing to node2", (world) => finishing(world).reports("To", finished)],
    ["waits for the target's digest of every volume", "finishing to node2", halfReported],
    [
      "fails if one copy differs",
      "waiting: the copy differs from the source",
      (world) => halfReported(world).reports("To", { ...finished, digest: "b" }, ["logs"]),
    ],
    ["installs the copies if all match", "installing to node2", (world) => world.drain().reach("installing")],
    ["ends the move when they are installed", "moved", (world) => world.drain().reach("moved")],
    [
      "waits for the tasks of every service that uses a volume",
      "stopping to node2",
      (world) =>
        world
          .behave("backup:1", { stop: 5_000 })
          .deployStack({ backup: { image: "backup:1", volumes: ["data:/data:ro"] } })
          .after(1)
          .drain()
          .reach("stopping")
          .after(4),
    ],
  ])("%s: %s", expectMove)
})

describe("after a failed attempt, a move", () => {
  const drained = (world: MovingWorld) => world.drain().reports("To", diskError)
  const requested = (world: MovingWorld) => world.move("node2").reports("To", diskError)

  it.each<Row>([
    ["waits", "waiting: node2: disk error", (world) => drained(world).after(1.9)],
    ["tries again after two seconds", copying, (world) => drained(world).after(2)],
    [
      "of a drain waits for a home that is down",
      "waiting: node2: disk error",
      (world) => drained(world).down("node1").after(60),
    ],
    ["of a drain waits for another target", "waiting for a target", (world) => drained(world).down("node2").after(60)],
    [
      "of a drain takes a new node",
      "copying to node3",
      (world) => drained(world).down("node2").after(60).join("node3").after(1),
    ],
    ["of a user fails if the home is down", "failed: node1 is down", (world) => requested(world).down("node1")],
    ["of a user fails without a target", "failed: node2: down", (world) => requested(world).down("node2").after(2)],
    [
      "does not stop the tasks again for a lasting error",
      "halted",
      (world) =>
        world
          .drain()
          .reach("finishing")
          .reports("To", { ...diskError, isPermanent: true })
          .after(600),
    ],
  ])("%s: %s", expectMove)
})

describe("when a service comes to use the volumes of two moves", () => {
  function twoMoves(world: MovingWorld): MovingWorld {
    world
      .availability("node2", "pause")
      .deployStack({ cache: database({}, ["cache"]) })
      .after(1)
    return world.availability("node2", "active").drain()
  }
  const tie = (world: MovingWorld) =>
    world
      .deployStack({
        both: database({ labels: { "drydock.volume": "follow", "drydock.share": "true" } }, ["cache", "data"]),
      })
      .after(10)

  it("they become one move", () => {
    const { Move } = tie(twoMoves(new MovingWorld())).volume()
    expect(Move).toMatchObject({ State: "copying", Volumes: ["shop_cache", "shop_data", "shop_logs"] })
  })

  it("the one that is halted is not revived by the other", () => {
    const world = twoMoves(new MovingWorld())
      .reach("finishing")
      .reports("To", { ...diskError, isPermanent: true })
    expect([describeMove(tie(world).volume()), world.volume("cache").Move?.State]).toEqual(["halted", "waiting"])
  })
})

describe("the task on a drained home", () => {
  it.each<Row>([
    ["runs on during the copy", "node1", (world) => world.drain()],
    ["stops for the last pass", "", (world) => world.drain().reach("finishing")],
    ["does not start before the install", "", (world) => world.drain().reach("installing")],
    ["starts at the new home", "node2", (world) => world.drain().reach("moved")],
    ["starts at the old home after a failure", "node1", (world) => world.drain().reach("finishing").down("node2")],
    ["stops if there never was a target", "", withoutTarget],
  ])("%s", (_, expected, story) => {
    const world = new MovingWorld()
    story(world)
    expect(
      world
        .after(10)
        .runningOf("db")
        .map(({ NodeID }) => NodeID)
        .join(),
    ).toBe(expected)
  })
})
