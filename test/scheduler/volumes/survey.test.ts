// After a recovery, all nodes are asked for a volume. Their answers confirm its home, move it, or leave a doubt.

import { expect, it } from "vitest"
import { finishSurvey } from "../../../scheduler/volumes/survey.ts"
import { name, protectedVolume, recorded, withVolume } from "./volume.ts"

const world = withVolume()
const absent = { state: "absent" }
const unmarked = { state: "plain", mark: "none" }
const marked = (generation: number, more = {}) => ({ state: "plain", mark: { id: "a", generation, ...more } })
const left = { left: { at: "2030-01-01T00:00:00Z", digest: "d" } }
const Identity = { ID: "a", Epoch: recorded(world, {}).read().Epoch }
const withMark = { Identity, Generation: 1 }

it.each<readonly [string, string, object, object, object | undefined]>([
  ["an unmarked volume is only at its home", "at node1", {}, unmarked, absent],
  [
    "it has yet to be marked",
    "at node1",
    { Identity: { ...Identity, Adopts: "any" }, Generation: 1 },
    unmarked,
    absent,
  ],
  ["an unmarked volume is on two nodes", "in doubt", {}, unmarked, unmarked],
  ["the other node has only a blank one", "at node1", {}, unmarked, { ...unmarked, isEmpty: true }],
  ["no node has it", "in doubt", {}, absent, absent],
  ["no node has it, and it is new", "at node1", { NewBy: "scheduler" }, absent, absent],
  ["a node does not answer", "in doubt", withMark, marked(1), undefined],
  [
    "a node does not answer, but its task still runs",
    "at node1",
    { ...withMark, IsStillInUse: true },
    marked(1),
    undefined,
  ],
  ["the home has the expected mark", "at node1", withMark, marked(1), absent],
  ["the home has lost its mark", "in doubt", withMark, unmarked, absent],
  ["it has moved since the backup", "at node2", withMark, marked(1, left), marked(2)],
  ["it has moved to a node that no longer has it", "in doubt", withMark, marked(1, left), absent],
  ["a copy was chosen by hand since", "in doubt", withMark, marked(1), marked(2, { id: "b" })],
  ["two copies have the same generation", "in doubt", withMark, marked(1), marked(1)],
])("if %s, the volume is %s", (_, expected, fields, atHome, elsewhere) => {
  const Query = { ID: "survey", Of: "all" } as const
  const { tx, read } = recorded(world, { ...protectedVolume, Unconfirmed: true, Query, ...fields })
  const answers = [["node1", atHome], ...(elsewhere ? [["node2", elsewhere]] : [])]
  finishSurvey(tx, name, "survey", new Map(answers as never))
  expect(read().Doubt ? "in doubt" : `${read().Unconfirmed ? "unconfirmed " : ""}at ${read().Home}`).toBe(expected)
})
