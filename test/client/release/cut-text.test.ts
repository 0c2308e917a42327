import fc from "fast-check"
import { expect, it } from "vitest"
import { hasTextAt } from "../../../client/release/cut-text.ts"

const textOf = (characters: string, minLength = 0) =>
  fc.array(fc.constantFrom(...characters), { minLength, maxLength: 12 }).map((all) => all.join(""))
const around = textOf("ab1 :/@-=")

it("a value between unchanged texts is always found", () => {
  fc.assert(
    fc.property(around, textOf("xyz", 1), around, fc.boolean(), (before, value, after, isStrict) => {
      // The second letters differ from the first, so that no other place looks like the variable's.
      const rest = after.replaceAll("a", "c").replaceAll("b", "d").replaceAll("1", "2")
      expect(hasTextAt(before + value + rest, `${before}MARK${rest}`, "MARK", isStrict)).toBe(true)
    }),
  )
})

it("a text that was deployed with a blank variable has nothing in its place", () => {
  fc.assert(
    fc.property(around, around, fc.boolean(), (before, after, isStrict) => {
      expect(hasTextAt(before + after, `${before}MARK${after}`, "MARK", isStrict)).toBe(false)
    }),
  )
})
