// What a leader asks about the records that an earlier release has stored.

import { expect, it } from "vitest"
import { releaseLabel } from "../../../core/model/features.ts"
import type { Node } from "../../../core/model/node.ts"
import type { VolumeRecord } from "../../../core/model/volume.ts"
import { Random } from "../../../core/random.ts"
import { complete } from "../../../core/work.ts"
import type { CycleInput } from "../../../scheduler/loop.ts"
import { HomeRecorder } from "../../../scheduler/volumes/home-recorder.ts"
import { finishSurvey } from "../../../scheduler/volumes/survey.ts"
import { name, recorded, withVolume } from "./volume.ts"

const world = withVolume()
const node = world.get("node1")
const { Description = expect.unreachable() } = node
const older = { ...Description, Engine: { ...Description.Engine, Labels: { [releaseLabel]: "0.11.0" } } }

function afterTurn(fields: Partial<VolumeRecord>, before?: Node) {
  const { tx, read } = recorded(world, fields)
  const changes = before ? [{ table: "nodes", id: node.ID, before, after: node }] : []
  const turn = { tx, now: world.now, random: new Random("homes"), first: before === undefined, changes }
  complete(new HomeRecorder().turn(turn as CycleInput))
  return { tx, read }
}

it.each<[Partial<VolumeRecord>, boolean]>([
  [{ NotLocal: true }, true],
  [{ NotLocal: true, Share: "nas:/db" }, false],
  [{}, false],
])("a new leader asks for the share behind a volume with %j: %s", (fields, asks) => {
  expect(afterTurn(fields).read().Query !== undefined).toBe(asks)
})

it.each<[string, boolean, Node]>([
  ["is upgraded", true, { ...node, Description: older }],
  ["returns", true, { ...node, Status: { ...node.Status, State: "down" } }],
  ["only gets a label", false, { ...node, Spec: { ...node.Spec, Labels: { a: "b" } } }],
])("it asks again when the volume's node %s: %s", (_, asks, before) => {
  expect(afterTurn({ NotLocal: true }, before).read().Query !== undefined).toBe(asks)
})

it("the answer adds the share, and leaves the rest of the record", () => {
  const { tx, read } = afterTurn({ NotLocal: true })
  const { Query, ...before } = read()
  const report = { name, id: Query?.ID ?? "", state: "not-local", share: "nas:/db" } as const
  finishSurvey(tx, name, report.id, new Map([["node1", report]]))
  expect(read()).toEqual({ ...before, Share: "nas:/db" })
})
