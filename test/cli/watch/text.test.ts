import fc from "fast-check"
import { describe, expect, it } from "vitest"
import { colourDepth, showsUnicode } from "../../../cli/watch/ansi.ts"
import { shareRows } from "../../../cli/watch/picture.ts"
import { clip, clipName, lineWidth, plainText, sized, span } from "../../../cli/watch/text.ts"
import { printable, takeWidth, widthOf } from "../../../cli/watch/width.ts"
import { nasty } from "./arbitrary.ts"

const line = fc.array(nasty.map((text) => span(printable(text, true))))
const width = fc.nat(120)

describe("lines", () => {
  it("keep both ends of a name that does not fit", () => {
    expect(plainText(clipName([span("● "), span("shop_payments-gateway.12")], 15, "…"))).toBe("● shop…teway.12")
    fc.assert(
      fc.property(nasty, fc.integer({ min: 2, max: 120 }), (text, cells) => {
        expect(lineWidth(clipName([span(printable(text, true))], cells, "…"))).toBeLessThanOrEqual(cells)
      }),
    )
  })

  it("are never wider than they were clipped to", () => {
    fc.assert(
      fc.property(line, width, (line, width) => {
        expect(lineWidth(clip(line, width, "…"))).toBeLessThanOrEqual(width)
      }),
    )
  })

  it("are exactly as wide as they were sized to", () => {
    fc.assert(
      fc.property(line, width, fc.constantFrom("left" as const, "right" as const), (line, width, align) => {
        expect(lineWidth(sized(line, width, "…", align))).toBe(width)
      }),
    )
  })

  it("show that something was cut", () => {
    expect(plainText(clip([span("abc"), span("def")], 5, "…"))).toBe("abcd…")
    expect(plainText(clip([span("abc"), span("def")], 6, "…"))).toBe("abcdef")
  })
})

describe("widths", () => {
  it("count two cells for wide characters and none for combining marks", () => {
    expect(widthOf("日本")).toBe(4)
    expect(widthOf("●◆→×…")).toBe(5)
    expect(printable("e\u0301\u001b[31m\u0000", true)).toBe("e\u0301[31m")
    expect(["हिन्दी", "ที่นี่"].map((word) => [printable(word, true), widthOf(word)])).toEqual([
      ["हिन्दी", 5],
      ["ที่นี่", 2],
    ])
    expect(takeWidth("ที่นี่", 1)).toBe("ที่")
    expect(printable(`\u0301e${"\u0301".repeat(50)}`, true)).toHaveLength(5)
    expect(takeWidth("日本語", 5)).toBe("日本")
  })

  it("are reduced to ASCII for terminals without Unicode", () => {
    fc.assert(
      fc.property(nasty, (text) => {
        expect(printable(text, false)).toMatch(/^[\x20-\x7e]*$/)
      }),
    )
  })
})

describe("rows", () => {
  const demands = fc.array(fc.record({ min: fc.nat(10), preferred: fc.nat(60) }), { maxLength: 6 })

  it("are shared without exceeding the total or any section's preferred height", () => {
    fc.assert(
      fc.property(fc.nat(100), demands, (total, demands) => {
        const shares = shareRows(total, demands)
        expect(shares.reduce((sum, share) => sum + share, 0)).toBeLessThanOrEqual(total)
        for (const [i, { preferred }] of demands.entries()) expect(shares[i]).toBeLessThanOrEqual(preferred)
      }),
    )
  })

  it("go to each section's minimum in order, and the rest is shared evenly", () => {
    expect(
      shareRows(10, [
        { min: 4, preferred: 4 },
        { min: 4, preferred: 9 },
        { min: 4, preferred: 9 },
      ]),
    ).toEqual([4, 4, 2])
    expect(
      shareRows(16, [
        { min: 4, preferred: 4 },
        { min: 4, preferred: 9 },
        { min: 4, preferred: 9 },
      ]),
    ).toEqual([4, 6, 6])
    expect(
      shareRows(5, [
        { min: 4, preferred: 4 },
        { min: 4, preferred: 9 },
      ]),
    ).toEqual([4, 0])
  })
})

describe("the terminal's environment variables", () => {
  it("decide the colour depth, and NO_COLOR takes precedence", () => {
    expect(colourDepth({ TERM: "xterm-256color" }, true)).toBe(256)
    expect(colourDepth({ TERM: "xterm" }, true)).toBe(16)
    expect(colourDepth({ TERM: "xterm-256color" }, false)).toBe(0)
    expect(colourDepth({ TERM: "dumb" }, true)).toBe(0)
    expect(colourDepth({ FORCE_COLOR: "1" }, false)).toBe(16)
    expect(colourDepth({ NO_COLOR: "1", FORCE_COLOR: "3", COLORTERM: "truecolor" }, true)).toBe(0)
    expect(colourDepth({ NO_COLOR: "", COLORTERM: "truecolor" }, true)).toBe(256)
  })

  it("decide on Unicode by the first locale variable that is set", () => {
    expect(showsUnicode({ LANG: "en_GB.UTF-8" })).toBe(true)
    expect(showsUnicode({ LANG: "en_GB.UTF-8", LC_ALL: "C" })).toBe(false)
    expect(showsUnicode({ LANG: "C.utf8", LC_ALL: "" })).toBe(true)
    expect(showsUnicode({})).toBe(false)
    expect(showsUnicode({ LANG: "C.UTF-8", TERM: "linux" })).toBe(false)
  })
})
