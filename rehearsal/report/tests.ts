import { quotedShellWord, shellWord } from "../../core/shell-word.ts"
import { shownLine } from "../../core/shown-text.ts"
import type { TestFailure, TestOutcome } from "../run-test.ts"
import { duration } from "../words.ts"
import { type Item, marks, type ReportDocument } from "./document.ts"

/**
 * Sums up the runs of each test, with its first failed run. `known` are the titles of the tests that fail in the
 * baseline.
 */
function resultsOf(outcomes: ReadonlyArray<TestOutcome>, known: ReadonlySet<string>) {
  return [...new Set(outcomes.map(({ title }) => title))].map((title) => {
    const runs = outcomes.filter((one) => one.title === title)
    const failed = runs.filter(({ failure }) => failure)
    const verdict: Item["verdict"] = failed.length === 0 ? "passed" : known.has(title) ? "known" : "problem"
    const times = runs.length > 1 ? ` (${runs.length - failed.length} of ${runs.length} times)` : ""
    return {
      title,
      verdict,
      first: failed[0],
      text: `${title}${times}${verdict === "known" ? " (also fails in the baseline)" : ""}`,
    }
  })
}

/**
 * The results of tests for a terminal. `file` has the tests, `paths` are all files that the command line named, and `as`
 * is its target.
 */
export function testSummary(
  outcomes: ReadonlyArray<TestOutcome>,
  file: string,
  known: ReadonlySet<string> = new Set(),
  paths: ReadonlyArray<string> = [file],
  as = "",
): string {
  const lines = resultsOf(outcomes, known).flatMap(({ verdict, text, first }) => [
    `${marks[verdict]} ${shownLine(text)}`,
    ...(first?.failure
      ? [...render(first.failure, file).map(shownLine), `    to watch it: ${replayCommand(first, paths, as)}`]
      : []),
  ])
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

/** The command that replays a test, to copy into a shell. */
export function replayCommand({ seed, title }: TestOutcome, paths: ReadonlyArray<string>, as = ""): string {
  const files = paths.map((path) => `${paths.length > 1 ? "-f " : ""}${shellWord(path)}`).join(" ")
  const chance = seed === 1 ? "" : ` --seed ${quotedShellWord(String(seed))}`
  const target = as && ` --as ${shellWord(as)}`
  return `drydock rehearse${target} --only ${quotedShellWord(title)}${chance} --record run.jsonl ${files} && drydock watch --replay run.jsonl`
}

export function testsDocument(
  outcomes: ReadonlyArray<TestOutcome>,
  file: string,
  known: ReadonlySet<string> = new Set(),
): ReportDocument {
  const missed = ({ expected, actual }: TestFailure): string => `expected ${expected}, but was ${actual}`
  const items = resultsOf(outcomes, known).map(
    ({ title, verdict, text, first: { failure } = {} }): Item => ({
      verdict,
      subject: title,
      text,
      details: failure ? [missed(failure), failure.cause ?? []].flat() : [],
      location: failure && { file, position: failure.position },
    }),
  )
  const cases = outcomes.map(({ title, seed, lasted_ms, failure }) => ({
    name: title,
    seconds: lasted_ms / 1_000,
    [known.has(title) ? "skipped" : "failure"]:
      failure && `${missed(failure)} (line ${failure.position.line}, seed ${seed})`,
  }))
  const passed = items.filter(({ verdict }) => verdict === "passed").length
  return {
    name: file,
    headline: `${file}: ${passed === items.length ? "all" : passed} of ${items.length} tests passed`,
    items,
    cases,
    sections: [],
  }
}
