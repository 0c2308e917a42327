import { expect, it } from "vitest"
import { closestMatches } from "../../core/edit-distance.ts"

it.each([
  ["two missing letters", "volum", ["volumes"]],
  ["two extra letters", "volumesss", ["volumes"]],
  ["three missing letters", "volu", []],
  ["three extra letters", "volumessss", []],
  ["swapped letters", "imgae", ["image"]],
  ["one missing letter of a short word", "imag", ["image"]],
  ["two missing letters of a short word", "ima", []],
  ["one error from each of two words", "ipd", ["ipc", "pid"]],
])("for %s, as in %s, the suggestions are %j", (_, word, suggestions) => {
  expect(closestMatches(word, ["image", "ipc", "pid", "volumes"])).toEqual(suggestions)
})
