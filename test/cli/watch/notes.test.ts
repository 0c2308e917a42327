import { expect, it } from "vitest"
import { noteLines } from "../../../cli/watch/app/notes.ts"
import type { State } from "../../../cli/watch/app/state.ts"

const shown = (notes: ReadonlyArray<string>) =>
  noteLines({ status: { simulation: { notes } }, size: { rows: 9, columns: 40 }, unicode: true } as State).map((line) =>
    line.map(({ text }) => text.trim()).join(""),
  )

it("notes that do not fit in a third of the screen end with the command that has them all", () => {
  expect(shown(["a", "b", "c"])).toEqual(["a", "b", "c"])
  expect(shown(["a", "b", "c", "d"])).toEqual(["c", "d", "For all notes: drydock why"])
  expect(shown(["word ".repeat(30)]).slice(1)).toEqual([expect.stringMatching(/\.\.\.$/), "For all notes: drydock why"])
})
