// What a volume's record makes its nodes do, what their reports make of it, and how `volume ls --cluster` shows it.

import { describe, expect, it } from "vitest"
import { guardId, ordersFor } from "../../../scheduler/volumes/orders.ts"
import { applyVolumeReport, removeCopy } from "../../../scheduler/volumes/reports.ts"
import { showVolume } from "../../../scheduler/volumes/view.ts"
import { name, protectedVolume, recorded, withVolume } from "./volume.ts"

const world = withVolume()
const AsOf = "2030-01-01T00:00:00Z"
const copy = (Kind: string) => ({ Copies: [{ Node: "node2", Kind, AsOf, Since: AsOf }] })
const unused = { Users: [] }
const move = { ID: "m", From: "node1", To: "node2", Reason: "drain", StartedAt: AsOf, Failures: 0, Volumes: [name] }
const moving = (State: string, more = {}) => ({ ...protectedVolume, Move: { ...move, State, ...more } })

type Fields = Record<string, unknown>

describe("the status of a volume", () => {
  it.each<readonly [Fields, string]>([
    [{}, ""],
    [{ NotLocal: true }, "it has a driver or options, so tasks are not bound to it"],
    [{ Policy: "follow", Home: undefined, ...copy("foreign") }, "no home: choose a copy with 'drydock volume use'"],
    [{ Home: "gone" }, "its home is removed"],
    [{ Stuck: "no capacity" }, "cannot move: no capacity"],
    [{ ...protectedVolume, Home: "node2" }, "out of reach for shop_db, whose constraints exclude the home"],
    [{ CopyOf: "x" }, ""],
    [{ CopyOf: "x", ...unused }, "a rollback's copy of x; remove it there when you no longer need it"],
    [{ CopyOf: "x", ...unused, IsDiscarded: true }, "a rollback's copy of x, which is being removed"],
    [
      { CopyOf: "x", ...unused, KeptWith: { Stack: "shop", Release: 2 } },
      "a rollback's copy of x, kept as long as release 2 of shop",
    ],
    [{ AsideOf: "x" }, ""],
    [{ AsideOf: "x", ...unused }, "set aside by a move or import of x; remove it there when you no longer need it"],
    [{ LastMove: { Result: "failed", Error: "disk full" } }, "the last move failed: disk full"],
    [{ LastMove: { Result: "moved", SetAside: "y" } }, "the volume that was on its home before is now y"],
    [{ Import: { ID: "i", To: "node2" } }, "being imported on node2"],
    [moving("waiting"), "waiting for a node to move to"],
    [moving("waiting", { Error: "disk full" }), "the move failed and will be retried: disk full"],
    [
      { ...moving("waiting", { Error: "disk full", IsHalted: true }), Stuck: "retry it" },
      "the move failed: disk full; retry it",
    ],
    [moving("copying"), "preparing node2"],
    [moving("copying", { IsReceiving: true }), "copying to node2"],
    [moving("stopping"), "stopping its tasks for the move to node2"],
    [moving("finishing"), "copying the rest to node2, and verifying"],
  ])("with %j is %j", (fields, status) => {
    const { tx, read } = recorded(world, fields)
    expect(showVolume(tx, read()).Status).toBe(status)
  })

  it.each<readonly [Fields, ReadonlyArray<string>]>([
    [{}, []],
    [unused, ["IsIdle"]],
    [{ ...unused, Home: undefined }, []],
    [{ NewBy: "scheduler", Missing: true }, ["IsMissing", "IsNew"]],
    [{ Unconfirmed: true }, ["IsUnconfirmed"]],
  ])("with %j has the flags %j", (fields, flags) => {
    const { tx, read } = recorded(world, fields)
    expect(Object.keys(showVolume(tx, read())).filter((key) => key.startsWith("Is"))).toEqual(flags)
  })
})

describe("the orders about a volume", () => {
  const watch = { type: "watch" }

  it.each<readonly [Fields, string, ReadonlyArray<object>]>([
    [{}, "node1", [watch]],
    [{}, "node2", []],
    [{ ...protectedVolume, ...unused }, "node1", [{ ...watch, isUnused: true }]],
    [{ KeptWith: { Stack: "shop", Release: 1 } }, "node1", [{ ...watch, isNeeded: true }]],
    [{ ProjectPath: "./uploads" }, "node1", [{ ...watch, isNeeded: true, isFolder: true }]],
    [{ IsDiscarded: true }, "node1", [watch]],
    [{ IsDiscarded: true, ...unused }, "node1", [{ type: "discard" }]],
    [{ Query: { ID: "q", Of: "home" } }, "node1", [watch, { type: "look", repeats: true }]],
    [{ Query: { ID: "q", Of: "home" } }, "node2", []],
    [{ Query: { ID: "q", Of: "all" } }, "node2", [{ type: "look", repeats: false }]],
    [{ ...protectedVolume, ...copy("kept") }, "node2", [{ ...watch, home: "node1" }]],
    [{ ...protectedVolume, ...copy("foreign") }, "node2", [watch]],
    [{ ...protectedVolume, Vacated: ["node2"] }, "node2", [{ ...watch, home: "node1" }]],
    [
      { ...protectedVolume, ...copy("foreign"), Missing: true },
      "node2",
      [
        { ...watch, isNeeded: true },
        { type: "look", repeats: true },
      ],
    ],
  ])("with %j are, for %s, %j", (fields, nodeId, expected) => {
    const { tx, read } = recorded(world, fields)
    expect(ordersFor(tx, read(), nodeId).map(({ name: _name, id: _id, ...order }) => order)).toEqual(expected)
  })
})

describe("a report of the home", () => {
  const { Epoch } = recorded(world, {}).read()
  const Identity = { ID: "a", Epoch, Revision: 3 }
  const mark = { id: "a", generation: 1, revision: 3 }
  const found = (more: object) => ({ state: "plain", mark: { ...mark, ...more } })

  it.each<[string, object, Fields, Fields?]>([
    [
      "a later revision is recorded",
      found({ revision: 7 }),
      { Identity: { ...Identity, Revision: 7 }, Missing: undefined },
    ],
    ["a late report lowers no revision", found({ revision: 2 }), { Identity, Missing: undefined }],
    ["an adopted copy is final", found({}), { Identity }, { Identity: { ...Identity, Adopts: "any" } }],
    ["a node without marks may adopt its copy", { state: "plain" }, { Identity: { ...Identity, Adopts: "any" } }],
    ["a volume that is gone is missing", { state: "absent" }, { Missing: true, Replaced: undefined }],
    ["a new volume need not exist yet", { state: "absent" }, { Missing: undefined }, { NewBy: "scheduler" }],
    ["another volume is not the data", found({ id: "b" }), { Missing: true, Replaced: "with files" }],
    [
      "an empty one is not either",
      { state: "plain", mark: "none", isEmpty: true },
      { Missing: true, Replaced: "empty" },
    ],
    [
      "an older disk is not either",
      { ...found({ revision: 1 }), isOlder: true },
      { Missing: true, Older: { Generation: 1, Revision: 1 } },
    ],
    ["a later generation puts the record in doubt", found({ generation: 2 }), { Unconfirmed: true }],
    ["a volume with a driver binds no task", { state: "not-local" }, { NotLocal: true }],
  ])("%s", (_, report, expected, before = {}) => {
    const { tx, read } = recorded(world, { ...protectedVolume, Identity, Generation: 1, ...before })
    applyVolumeReport(tx, "node1", { name, id: guardId(read()), ...report } as never)
    expect(Object.fromEntries(Object.keys(expected).map((key) => [key, Object(read())[key]]))).toEqual(expected)
  })
})

describe("a volume that somebody removes", () => {
  it.each<readonly [string, Fields, string, Fields]>([
    ["at its home is missing", protectedVolume, "node1", { Home: "node1", Missing: true }],
    ["at its home is forgotten if it is not protected", {}, "node1", { Home: undefined, Missing: undefined }],
    [
      "at its home loses its protection if no service mounts it",
      { ...protectedVolume, ...unused },
      "node1",
      { Home: undefined, Policy: "per-node" },
    ],
    [
      "at a former home is remembered there",
      { ...protectedVolume, ...copy("kept") },
      "node2",
      { Copies: [], Vacated: ["node2"] },
    ],
    ["at another node is not", { ...protectedVolume, ...copy("foreign") }, "node2", { Copies: [], Vacated: undefined }],
  ])("%s", (_, fields, nodeId, expected) => {
    const { tx, read } = recorded(world, fields)
    removeCopy(tx, read(), nodeId, false)
    expect(Object.fromEntries(Object.keys(expected).map((key) => [key, Object(read())[key]]))).toEqual(expected)
  })
})
