import fc from "fast-check"

/** A text with a few pieces cut out, repeated, or replaced by `fragments` and arbitrary characters. */
export function damaged(whole: string, fragments: ReadonlyArray<string>): fc.Arbitrary<string> {
  const edit = fc.record({
    at: fc.nat(whole.length),
    cut: fc.oneof(fc.nat(3), fc.nat(whole.length)),
    put: fc.oneof(fc.constantFrom("", ...fragments), fc.string({ unit: "binary", maxLength: 2 })),
    times: fc.constantFrom(1, 1, 1, 2, 40),
  })
  return fc
    .array(edit, { minLength: 1, maxLength: 4 })
    .map((edits) =>
      edits.reduce(
        (text, { at, cut, put, times }) => text.slice(0, at) + put.repeat(times) + text.slice(at + cut),
        whole,
      ),
    )
}

/** Depths on both sides of the parsers' limits, and beyond the call stack. */
export const depths: ReadonlyArray<number> = [100, 490, 510, 990, 1_010, 15_000]
