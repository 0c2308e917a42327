import { expect, it } from "vitest"
import { contradictionIn, volumeState } from "../../../../core/model/data/volume-state.ts"
import type { VolumeRecord } from "../../../../core/model/volume.ts"

const meta = { ID: "data", Version: { Index: 1 }, CreatedAt: "", UpdatedAt: "" }
const record = (fields: Partial<VolumeRecord>) => ({ ...meta, Epoch: 1, Copies: [], Users: [], ...fields })
const fixed = { Home: "n1", Fixed: true } as const

it.each([
  ["homeless", {}],
  ["unprotected", { Home: "n1" }],
  ["settled", fixed],
  ["new", { ...fixed, NewBy: "scheduler", Missing: true }],
  ["missing", { ...fixed, Missing: true, Replaced: "empty" }],
  ["unconfirmed", { ...fixed, Unconfirmed: true }],
] as const)("a volume is %s with %j", (state, fields) => {
  expect([volumeState(record(fields)), contradictionIn(record(fields))]).toEqual([state, undefined])
})

it.each([
  ["is homeless, but has Fixed", { Fixed: true }],
  ["is unprotected, but has Missing", { Home: "n1", Missing: true }],
  ["is settled, but has Doubt", { ...fixed, Doubt: { Found: "", Silent: [] } }],
] as const)("a record contradicts itself if it %s", (words, fields) => {
  expect(contradictionIn(record(fields))).toBe(words)
})
