import { spawnSync } from "node:child_process"
import fc from "fast-check"
import { describe, expect, it } from "vitest"
import { terminalDisplay } from "../../cli/service/progress/display.ts"
import { printable } from "../../cli/watch/width.ts"
import { commandLine, shellWord } from "../../core/shell-word.ts"
import { shownLine, shownText } from "../../core/shown-text.ts"
import { makeLog } from "../../nodes/daemon/logging/log.ts"
import { asHtml } from "../../rehearsal/report/html.ts"
import { asJunit } from "../../rehearsal/report/junit.ts"
import { asMarkdown } from "../../rehearsal/report/markdown.ts"
import { labelCommand } from "../../rehearsal/report/patch.ts"
import { asSarif } from "../../rehearsal/report/sarif.ts"
import { replayCommand, testSummary, testsDocument } from "../../rehearsal/report/tests.ts"
import type { TestOutcome } from "../../rehearsal/run-test.ts"
import { drydock } from "./helper.ts"

/** What somebody calls a thing who wants to be taken for something else. */
const odd = [
  "\u001b[31mred\u001b[0m",
  "\u001b]0;title\u0007",
  "\u009b2J",
  "up\u001b[1A\u001b[2K",
  "back\b\b\r",
  "two\nlines",
  "::error::it",
  "\u202egnp.exe\u2066",
  "\u2028",
  "$(touch made)",
  "`id`",
  'it\'s "so"',
  "a b",
  "%s%n\\n",
  "-rf",
  "```",
  "<b>&lt;",
  "é漢",
]
const piece = fc.oneof(fc.constantFrom(...odd), fc.string({ unit: "binary-ascii", maxLength: 5 }), fc.string())
// No argument has a NUL, and no lone surrogate arrives.
const text = fc.array(piece, { minLength: 1, maxLength: 4 }).map((parts) => parts.join("").replace(/\0/g, ""))

/** What controls a terminal or turns the direction of writing. */
const controls = /[\p{Cc}\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/u
/** The same without the ends of lines and tabs. */
const escapes = /(?![\n\t])[\p{Cc}\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/u

const outcome = (title: string): TestOutcome => ({
  title,
  seed: title,
  lasted_ms: 1,
  failure: {
    expected: title,
    actual: title,
    after_ms: 1,
    position: { line: 1, column: 1 },
    events: [{ after_ms: 1, text: title }],
    cause: title,
  },
})

describe("untrusted text", () => {
  it("is displayed without control characters, and otherwise unchanged", () => {
    fc.assert(
      fc.property(text, (one) => {
        expect(shownLine(one)).not.toMatch(controls)
        expect(shownText(one)).not.toMatch(escapes)
        expect(printable(one, true)).not.toMatch(controls)
        if (!controls.test(one) && !one.includes("\ufeff")) expect(shownLine(one)).toBe(one)
      }),
      { numRuns: 500 },
    )
  })

  it("is quoted so that a shell reads it back as one unchanged word", () => {
    const words = [...odd, ...fc.sample(text, { numRuns: 300 })]
    const shell = spawnSync("sh", ["-c", `printf '%s\\0' ${words.map(shellWord).join(" ")}`], { encoding: "utf8" })
    expect(shell.stdout.split("\0").slice(0, -1)).toEqual(words)
    for (const word of words) expect(shellWord(word)).not.toMatch(escapes)
  })

  it("is an operand of a suggested command, which a shell reads back unchanged and the command takes for no flag", () => {
    const operands = [...odd, "-f", "--help", ...fc.sample(text, { numRuns: 300 })]
    const script = operands.map((operand) => commandLine(["network", "rm"], operand)).join("\n")
    const shell = spawnSync("sh", { input: `drydock() { printf '%s\\0' "$@"; }\n${script}`, encoding: "utf8" })
    const expected = operands.flatMap((operand) => [
      "network",
      "rm",
      ...(operand.startsWith("-") ? ["--"] : []),
      operand,
    ])
    expect(shell.stdout.split("\0").slice(0, -1)).toEqual(expected)
  })

  it("stays in the commands that a report proposes", () => {
    const names = odd.filter((one) => !one.includes("\n"))
    for (const name of names) {
      const commands = [replayCommand(outcome(name), [name]), labelCommand({ node: name, label: name })]
      const own = 'drydock() { printf "%s\\0" "$@"; }; docker() { printf "%s\\0" "$@"; }'
      const shell = spawnSync("sh", ["-c", [own, ...commands].join("\n")], { encoding: "utf8", cwd: "/" })
      expect(shell.stdout.split("\0").slice(0, -1)).toEqual([
        ...["rehearse", "--only", name, "--seed", name, "--record", "run.jsonl", name],
        ...["watch", "--replay", "run.jsonl"],
        ...["node", "update", "--label-add", `${name}=true`, name],
      ])
    }
  })

  it("cannot inject escape sequences, Markdown or lines into a report", () => {
    for (const name of odd) {
      const summary = testSummary([outcome(name)], name)
      expect(summary).not.toMatch(escapes)
      const begins = /^( |✗ )/
      if (!name.endsWith("\n"))
        expect(
          summary
            .trimEnd()
            .split("\n")
            .filter((line) => !begins.test(line)),
        ).toEqual([])
      const comment = asMarkdown(testsDocument([outcome(name)], name))
      expect(comment).not.toMatch(escapes)
      expect(comment.split("\n")[0]).toMatch(/^### .*: 0 of 1 tests passed$/)
      expect(comment.replace(/`+.*?`+/g, "").replaceAll("<br>", "")).not.toMatch(/[<>`]/)
    }
  })

  it("cannot inject elements into HTML and JUnit, or links into SARIF", () => {
    const documentOf = (name: string) => testsDocument([outcome(name)], name)
    const markup = (page: string) => page.replace(/[^<>"]/g, "")
    for (const name of [...odd, '"><script>', "</title>", "]]>"])
      for (const format of [asHtml, asJunit]) {
        expect(markup(format(documentOf(name)))).toBe(markup(format(documentOf("plain"))))
        expect(format(documentOf(name))).not.toMatch(escapes)
      }
    for (const name of ["[a](1)", "\\[a\\](1)"]) {
      const [{ message }] = JSON.parse(asSarif(documentOf(name), ".")).runs[0].results
      expect(message.text.replace(/\\./g, "")).not.toMatch(/[[\]]/)
    }
  })

  it("cannot move the cursor in a progress line", () => {
    for (const name of odd) {
      const shown = terminalDisplay(200).show({ id: name, text: name })
      const [start, end] = ["\n\u001b[1A\u001b[2K\r", "\r\u001b[1B"]
      expect([shown.startsWith(start), shown.endsWith(end)]).toEqual([true, true])
      expect(shown.slice(start.length, -end.length)).not.toMatch(controls)
    }
  })

  it("is on one line of the daemon's log, in both formats", () => {
    for (const format of ["text", "json"] as const) {
      const lines: Array<string> = []
      const log = makeLog({ level: "info", format, now: () => 0, write: (line) => lines.push(line) })
      for (const name of odd) log.info(name, { name })
      expect(lines).toHaveLength(odd.length)
      for (const line of lines) expect(line.slice(0, -1)).not.toMatch(controls)
      if (format === "json") expect(lines.map((line) => JSON.parse(line).name)).toEqual(odd)
    }
  })
})

describe("a command", () => {
  const node = (Hostname: string) => ({
    ID: "n1",
    Spec: { Role: "worker", Availability: "active" },
    Description: { Hostname, Engine: { EngineVersion: "28" } },
    Status: { State: "ready" },
  })

  it("prints no escape sequences from the cluster in errors, tables, or templates on a terminal", async () => {
    for (const name of odd) {
      const refused = await drydock(["node", "rm", "n1"], {
        "DELETE /nodes/n1": { status: 500, body: { message: name } },
      })
      expect(refused.stderr).not.toMatch(escapes)
      const routes = { "GET /nodes": { body: [node(name)] }, "GET /info": { body: {} } }
      const table = await drydock(["node", "ls"], routes)
      expect(table.stdout.trimEnd().split("\n")).toHaveLength(2)
      expect(table.stdout).not.toMatch(escapes)
      const format = ["node", "ls", "--format", "{{.Hostname}}"]
      expect((await drydock(format, routes, { isTerminal: true })).stdout).not.toMatch(escapes)
      // A pipe gets what docker's commands give it.
      expect((await drydock(format, routes)).stdout).toBe(`${name}\n`)
    }
  })
})
