import fc from "fast-check"
import { describe, expect, it } from "vitest"
import { ansiLines, type ColourDepth } from "../../../cli/watch/ansi.ts"
import { dropCells, programLine, wrapLine } from "../../../cli/watch/program-text.ts"
import { type Line, lineWidth, plainText } from "../../../cli/watch/text.ts"

/** In these tests, "^" stands for the escape character. */
const read = (output: string): Line => programLine(output.replaceAll("^", "\x1b"), true)
const painted = (output: string, depth: ColourDepth = 256): string =>
  ansiLines([read(output)], depth)
    .join("")
    .replaceAll("\x1b", "^")

const others = fc.constantFrom(
  "^[2J",
  "^[1;1H",
  "^[?1049l",
  "^[>4;2m",
  "^[5;8m",
  "^]0;title\x07",
  "^Pq#0^\\",
  "^c",
  "^(0",
)
const fragments = fc.constantFrom(
  "^",
  "^[",
  "^]",
  "^[38;",
  "5;",
  "m",
  "\x9b",
  "\r",
  "\b",
  "\t",
  " ",
  "\u202e",
  "日本",
  "🚢",
  "𝐀",
)
const colours = fc.array(fc.nat(110), { maxLength: 6 }).map((codes) => `^[${codes.join(";")}m`)
const outputs = fc
  .array(fc.oneof(others, fragments, colours, fc.string(), fc.string({ unit: "binary" })), { size: "medium" })
  .map((parts) => parts.join(""))

const characters = (line: Line) => line.flatMap((part) => Array.from(part.text, (text) => ({ ...part, text })))

describe("a program's output", () => {
  it.for([
    ["^[32minfo^[0m ok", 256, "^[38;5;2minfo^[0m ok"],
    ["^[1;91;44ma^[22;49mb^[39mc", 16, "^[1;91;44ma^[0m^[91mb^[0mc"],
    ["^[38;5;208;1ma^[mb", 256, "^[1;38;5;208ma^[0mb"],
    ["^[38;2;255;0;0ma", 256, "^[38;5;196ma^[0m"],
    ["^[38:2::0:250:0ma", 16, "^[32ma^[0m"],
    ["^[58;5;31ma^[38;5;999mb", 256, "ab"],
    ["^[31ma", 0, "a"],
  ] as const)("keeps the colours of %s on a terminal that has %i", ([output, depth, expected]) => {
    expect(painted(output, depth)).toBe(expected)
  })

  it("sends the terminal nothing but text and colours", () => {
    fc.assert(
      fc.property(outputs, (output) => {
        const text = painted(output).replace(/\^\[(?:0|(?:;?(?:1|[34]8;5;\d{1,3}))+)m/g, "")
        expect(text).not.toMatch(/[\p{C}^]/u)
      }),
    )
  })

  it("keeps the text between escape sequences, and nothing of them", () => {
    fc.assert(
      fc.property(fc.array(fc.tuple(fc.oneof(others, colours), fc.stringMatching(/^[\w[;]+$/))), (pairs) => {
        expect(plainText(read(pairs.flat().join("")))).toBe(pairs.map(([, text]) => text).join(""))
      }),
    )
  })

  it("keeps its indentation, tabs and accents", () => {
    expect(plainText(read("  日本\tcafe\u0301  x\r"))).toBe("  日本  café  x")
  })

  it("wraps into rows that fit, and loses no character or colour", () => {
    fc.assert(
      fc.property(outputs.map(read), fc.integer({ min: 2, max: 90 }), (line, width) => {
        const rows = wrapLine(line, width)
        expect(Math.max(...rows.map(lineWidth))).toBeLessThanOrEqual(width)
        expect(rows.flatMap(characters)).toEqual(characters(line))
      }),
    )
  })

  it("scrolls sideways by cells, also through wide characters", () => {
    expect(plainText(dropCells(read("日本語"), 3))).toBe(" 語")
    fc.assert(
      fc.property(outputs.map(read), fc.nat(90), (line, cells) => {
        expect(lineWidth(dropCells(line, cells))).toBe(Math.max(0, lineWidth(line) - cells))
      }),
    )
  })
})
