import fc from "fast-check"
import { describe, expect, it } from "vitest"
import { ansiLines } from "../../../../cli/watch/ansi.ts"
import { reduce } from "../../../../cli/watch/app/reduce.ts"
import { render } from "../../../../cli/watch/app/render.ts"
import { opening, type State } from "../../../../cli/watch/app/state.ts"
import { statusViews, views } from "../../../../cli/watch/app/views.ts"
import { lineWidth, plainText } from "../../../../cli/watch/text.ts"
import type { ClusterStatus } from "../../../../nodes/protocol/status.ts"
import { anyStatus } from "../arbitrary.ts"
import { largeCluster, votingApp } from "../fixture.ts"
import { press, troubled } from "./screen.ts"

const sizes = [
  { columns: 80, rows: 24 },
  { columns: 120, rows: 40 },
  { columns: 200, rows: 60 },
]

const text = (state: State): string => `${render(state).map(plainText).join("\n").trimEnd()}\n`

describe("the screen", () => {
  it("names the machines that belong to no swarm, before there is one and after", () => {
    const simulation = { seed: "x", speed: 1, started: 0, outside: ["node1", "node2"] }
    const app = votingApp()
    const shown = (status: ClusterStatus) =>
      render(opening({ size: { columns: 80, rows: 24 }, unicode: true, status }))
        .map(plainText)
        .join("\n")
    const bare = shown({ ...app, simulation, nodes: [], managers: [], services: [], tasks: [] })
    expect(bare).toMatch(/2 machines, no swarm yet/)
    expect(bare).toContain("not in the swarm: node1 node2")
    expect(bare).not.toContain("0/0")
    expect(shown({ ...app, simulation, tasks: [] })).toContain("not in the swarm: node1 node2")
  })

  for (const size of sizes) {
    for (const view of statusViews) {
      const name = `${view}-${size.columns}x${size.rows}`
      it(`shows the view ${name} as it did`, async () => {
        const state = opening({ size, unicode: true, status: troubled(), view })
        await expect(text(state)).toMatchFileSnapshot(`frames/${name}.txt`)
      })
    }
  }

  for (const [name, keys] of [
    ["help", ["?"]],
    ["service-tasks", ["3", "G", "k", "k", "enter"]],
    ["node-tasks", ["1", "left", "j", "j", "j", "enter"]],
    ["yaml", ["3", "G", "y"]],
    ["describe", ["3", "G", "enter", "d"]],
    ["filter", ["4", "/", "r", "a", "f", "t"]],
    ["palette", [":", "d", "r", "tab"]],
    ["confirm", ["left", "D"]],
    ["problem", ["enter"]],
  ] as const) {
    it(`shows ${name} as it did`, async () => {
      const state = press(opening({ size: { columns: 80, rows: 24 }, unicode: true, status: troubled() }), keys)
      await expect(text(state)).toMatchFileSnapshot(`frames/${name}.txt`)
    })
  }

  it("is ASCII on a terminal without Unicode", async () => {
    for (const view of views) {
      const state = opening({ size: { columns: 80, rows: 24 }, unicode: false, status: troubled(), view })
      expect(text(state)).toMatch(/^[\x20-\x7e\n]*$/)
    }
    const state = opening({ size: { columns: 80, rows: 24 }, unicode: false, status: troubled() })
    await expect(text(state)).toMatchFileSnapshot("frames/cluster-ascii.txt")
  })

  it("has no escape sequence without colours", () => {
    for (const view of views) {
      const state = opening({ size: { columns: 120, rows: 40 }, unicode: true, status: troubled(), view })
      expect(ansiLines(render(state), 0).join("")).not.toContain("\u001b")
    }
  })

  it("has at most rows - 1 lines, none wider than the terminal, for any status and keys", () => {
    const key = fc.constantFrom(
      "1",
      "2",
      "3",
      "4",
      "5",
      "6",
      "9",
      "i",
      "X",
      "right",
      "j",
      "k",
      "g",
      "G",
      "enter",
      "esc",
      "d",
      "y",
      "l",
      "/",
      ":",
      "?",
    )
    const other = fc.constantFrom("D", "S", "R", "c", "x", "h", " ", ".", "tab", "backspace", "a", "é", "\u0007", "漢")
    const keys = fc.array(fc.oneof(key, other), { maxLength: 12 })
    const size = fc.record({ columns: fc.integer({ min: 1, max: 220 }), rows: fc.integer({ min: 1, max: 70 }) })
    fc.assert(
      fc.property(anyStatus, size, keys, fc.boolean(), (status, size, keys, unicode) => {
        const state = { ...opening({ size, unicode, status }), leadership: status.events }
        const drawn = render(press(state, keys))
        expect(drawn.length).toBeLessThanOrEqual(Math.max(0, size.rows - 1))
        for (const line of drawn) {
          expect(lineWidth(line)).toBeLessThanOrEqual(size.columns)
          // biome-ignore lint/suspicious/noControlCharactersInRegex: none may reach the terminal
          expect(plainText(line)).not.toMatch(/[\u0000-\u001f\u007f-\u009f]/)
        }
      }),
      { numRuns: 300 },
    )
  })

  it("keeps the selection visible anywhere in a long list", () => {
    const status = largeCluster(1_000, 20_000)
    const first = opening({ size: { columns: 80, rows: 24 }, unicode: true, status })
    const frames = [["G"], ["pagedown", "pagedown"], ["3", "G"], ["3", "enter", "G"]].map((keys) =>
      text(press(first, keys)),
    )
    for (const drawn of frames) expect(drawn).toContain("▸")
    const [last] = frames
    expect(last).toContain("node1000")
    expect(last).toContain("1000/1000 ")
  })

  it("is the same for the same state", () => {
    const state = opening({ size: { columns: 120, rows: 40 }, unicode: true, status: troubled() })
    expect(text(state)).toBe(text(state))
    expect(reduce(state, { type: "key", key: "j" }).state).toEqual(reduce(state, { type: "key", key: "j" }).state)
  })
})
