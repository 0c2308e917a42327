import { shownText } from "../../../core/shown-text.ts"
import type { Report } from "../../../sim/rehearsal/rehearse.ts"
import type { TestOutcome } from "../../../sim/rehearsal/run-test.ts"
import { statementsOf } from "../../../sim/rehearsal/sentences.ts"

interface Case {
  readonly name: string
  readonly seconds: number
  readonly failure?: string | undefined
}

/** A scenario fails when it shows a problem. */
export function scenariosAsJunit({ findings, outcomes }: Report, name: string): string {
  const problems = statementsOf(findings).filter(({ level }) => level === "problem")
  const cases = outcomes.map(({ scenario, lasted_ms }) => {
    const shown = problems.filter(({ findings }) =>
      findings.some((one) => one.outcomes.some((it) => it.scenario === scenario)),
    )
    const failure = shown.length === 0 ? undefined : shown.map(({ text }) => text).join("\n")
    return { name: scenario.title, seconds: lasted_ms / 1_000, failure }
  })
  return junit(name, cases)
}

export const testsAsJunit = (outcomes: ReadonlyArray<TestOutcome>, name: string): string =>
  junit(
    name,
    outcomes.map(({ title, seed, lasted_ms, failure }) => ({
      name: title,
      seconds: lasted_ms / 1_000,
      failure:
        failure &&
        `expected ${failure.expected}, but was ${failure.actual} (line ${failure.position.line}, seed ${seed})`,
    })),
  )

function junit(name: string, cases: ReadonlyArray<Case>): string {
  const failures = cases.filter(({ failure }) => failure !== undefined).length
  const lines = cases.map(({ name: title, seconds, failure }) => {
    const head = `    <testcase classname="${escaped(name)}" name="${escaped(title)}" time="${seconds}"`
    return failure === undefined
      ? `${head}/>`
      : `${head}>\n      <failure>${escaped(failure)}</failure>\n    </testcase>`
  })
  const suite = `  <testsuite name="${escaped(name)}" tests="${cases.length}" failures="${failures}">`
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    "<testsuites>",
    suite,
    ...lines,
    "  </testsuite>",
    "</testsuites>",
    "",
  ].join("\n")
}

/** For XML and HTML. Characters that XML does not have are left out. */
export const escaped = (text: string): string =>
  shownText(
    // biome-ignore lint/suspicious/noControlCharactersInRegex: these are what must not be there
    text.replace(/[\u0000-\u0008\u000b\u000c\u000e-\u001f]/g, ""),
  )
    .replaceAll("&", "&amp;")
    .replaceAll("<", "&lt;")
    .replaceAll(">", "&gt;")
    .replaceAll('"', "&quot;")
