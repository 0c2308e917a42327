import { quotedShellWord, shellWord } from "../../../core/shell-word.ts"
import { shownLine } from "../../../core/shown-text.ts"
import type { TestFailure, TestOutcome } from "../../../sim/rehearsal/run-test.ts"
import { duration } from "../../../sim/rehearsal/words.ts"
import { codeSpan, plain } from "./markdown.ts"

/** The outcomes of tests as a person reads them; a test that was played several times has one line. */
export function testSummary(outcomes: ReadonlyArray<TestOutcome>, file: string): string {
  const byTitle = new Map<string, Array<TestOutcome>>()
  for (const outcome of outcomes) byTitle.set(outcome.title, [...(byTitle.get(outcome.title) ?? []), outcome])
  const lines: Array<string> = []
  for (const [title, runs] of byTitle) {
    const failed = runs.filter(({ failure }) => failure)
    const times = runs.length > 1 ? ` (${runs.length - failed.length} of ${runs.length} times)` : ""
    lines.push(`${failed.length === 0 ? "✓" : "✗"} ${shownLine(title)}${times}`)
    const [first] = failed
    if (first?.failure)
      lines.push(...render(first.failure, file).map(shownLine), `    see it: ${replayCommand(first, file)}`)
  }
  return `${lines.join("\n")}\n`
}

const render = (
  { expected, actual, after_ms, position, events, cause }: TestFailure,
  file: string,
): ReadonlyArray<string> => [
  `    ${file}:${position.line}:${position.column}: expected ${expected}`,
  `    ${" ".repeat(`${file}:${position.line}:${position.column}`.length)}  but was ${actual}, ${duration(after_ms)} after the start`,
  ...(cause === undefined ? [] : [`    ${cause}`]),
  ...events.map((event) => `      +${(event.after_ms / 1_000).toFixed(1).padStart(5)} s  ${event.text}`),
]

/** To copy into a shell. */
export function replayCommand({ seed, title }: TestOutcome, file: string): string {
  const chance = seed === 1 ? "" : ` --seed ${quotedShellWord(String(seed))}`
  return `drydock rehearse --only ${quotedShellWord(title)}${chance} --record run.jsonl ${shellWord(file)} && drydock watch --replay run.jsonl`
}

/** The same as a comment of a pull request. */
export function testMarkdown(outcomes: ReadonlyArray<TestOutcome>, file: string): string {
  const titles = [...new Set(outcomes.map(({ title }) => title))]
  const failedOf = (title: string) => outcomes.filter((one) => one.title === title && one.failure)
  const count = titles.filter((title) => failedOf(title).length > 0).length
  const lines = [
    `### ${plain(file)}: ${count === 0 ? "all" : titles.length - count} of ${titles.length} tests passed`,
    "",
  ]
  for (const title of titles) {
    const [first] = failedOf(title)
    lines.push(`- ${first ? "❌" : "✅"} ${plain(title)}`)
    if (!first?.failure) continue
    const { expected, actual, position } = first.failure
    const where = codeSpan(`${file}:${position.line}`)
    lines.push(`  <br>${where}: expected ${plain(expected)}, but was ${plain(actual)}`)
  }
  return `${lines.join("\n")}\n`
}
