import { CliError } from "../client/errors.ts"
import { drydockVersion } from "../core/version.ts"
import type { OpenedRehearsal } from "./open.ts"
import { runOptions } from "./play.ts"
import { runScenarios } from "./run-scenario.ts"
import { runTest } from "./run-test.ts"
import { allScenarios, type Scenario, start, tightUpdates } from "./scenario.ts"
import { profilesOf } from "./stack/profile.ts"

const optionsOf = (opened: OpenedRehearsal, seed: string | number) => ({
  ...runOptions(opened, seed),
  record: drydockVersion,
})

/** Plays a scenario, and gives back all that happened. */
export const recordScenario = (opened: OpenedRehearsal, scenario: Scenario, seed: string | number): string =>
  runScenarios({ ...optionsOf(opened, seed), scenarios: [scenario] })[0]?.recording ?? ""

/** Plays the test or the scenario with this title, and gives back all that happened. */
export function recordingOf(opened: OpenedRehearsal, title: string, seed: string | number): string {
  const { nodes, stack, tests, loads } = opened
  const test = tests.find((one) => one.title === title)
  if (test) return runTest({ ...optionsOf(opened, seed), test, loads, calls: stack.calls }).recording ?? ""
  const profiles = profilesOf(stack, opened.images)
  const [started] = runScenarios({ ...runOptions(opened, seed), scenarios: [start] })
  const placed = { ...Object.fromEntries(nodes.map(({ name }) => [name, []])), ...started?.placed }
  const scenarios = [...allScenarios(nodes, placed, profiles), ...tightUpdates(stack.specs, profiles)]
  const scenario = scenarios.find((one) => one.title === title)
  if (scenario) return recordScenario(opened, scenario, seed)
  const titles = [...tests, ...scenarios].map((one) => `  ${one.title}`)
  throw new CliError(`--only must name what is to be recorded, one of\n${titles.join("\n")}`)
}
