import xterm from "@xterm/headless"
import fc from "fast-check"
import { expect, it } from "vitest"
import { isUnfinished } from "../../web/terminal/continuation.ts"
import { withPrevious } from "../../web/terminal/history-expansion.ts"
import { lines_max, Screen, textOf } from "../../web/terminal/screen.ts"

function screenOf(parts: Iterable<string>): Screen {
  const screen = new Screen()
  for (const part of parts) screen.write(part)
  return screen
}

const trimmed = (lines: ReadonlyArray<string>): string =>
  lines
    .map((line) => line.trimEnd())
    .join("\n")
    .trimEnd()

it("a screen shows the text that xterm.js shows, however the output is cut into pieces", async () => {
  const controls = ["A", "2A", "K", "2K", "J", "3C", "D", "4G", "1;31m", "0m", "?25l"].map((one) => `\x1b[${one}`)
  await fc.assert(
    fc.asyncProperty(
      fc.array(fc.constantFrom("word", "ü", "\n", "\r", "\b", "\t", "\x07", ...controls), {
        maxLength: 30,
        size: "max",
      }),
      async (parts) => {
        const reference = new xterm.Terminal({ cols: 300, rows: 32, convertEol: true, allowProposedApi: true })
        await new Promise<void>((resolve) => reference.write(parts.join(""), resolve))
        const expected = trimmed(
          Array.from({ length: 32 }, (_, row) => reference.buffer.active.getLine(row)?.translateToString() ?? ""),
        )
        reference.dispose()
        for (const pieces of [parts, parts.join("")]) expect(trimmed(screenOf(pieces).lines.map(textOf))).toBe(expected)
      },
    ),
    { numRuns: 100 },
  )
})

it("a screen keeps colours, and drops titles and links", () => {
  expect(screenOf(["\x1b]0;title\x07a\x1b[1;32mok\x1b[0m"]).lines).toEqual([
    [
      { text: "a", style: "" },
      { text: "ok", style: "bold colour2" },
    ],
  ])
})

it("a screen keeps only the end of endless output", () => {
  const { lines } = screenOf(["y\n".repeat(3 * lines_max), "\x1b[999999999Cend"])
  expect([lines.length, textOf(lines.at(-1) ?? [])]).toEqual([lines_max, "end"])
})

it.each([
  "docker run \\",
  "ls |",
  "ls &&",
  "echo 'a",
  "cat <<'END'\nFROM a",
  "for i in 1 2; do",
  "if true; then for i in 1; do ls; done",
])("%j is an unfinished command line", (text) => {
  expect(isUnfinished(text)).toBe(true)
})

it.each([
  "",
  "ls &",
  `echo "it's" # isn't`,
  "cat > a <<'END'\nit's\nEND",
  "echo for if",
  "echo $((1 << 2))",
  "ls \\\n -l",
  "until ls; do sleep 1; done | cat",
])("%j is a complete command line", (text) => {
  expect(isUnfinished(text)).toBe(false)
})

it("!! stands for the line before, except in quotes and here-documents", () => {
  expect(withPrevious("sudo !! | wc -l; echo $(!!)", "ls $&")).toBe("sudo ls $& | wc -l; echo $(ls $&)")
  for (const line of ["echo 'hi!!' \"it's!!\" \\!!", "cat <<END\nif (!!a) b()\nEND"])
    expect(withPrevious(line, "ls")).toBe(line)
})
