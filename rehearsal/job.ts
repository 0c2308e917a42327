import type { ScenarioOutcome } from "./outcome.ts"
import { runScenarios, type ScenarioRun } from "./run-scenario.ts"
import { runTest, type TestOutcome, type TestRun } from "./run-test.ts"

/** Something to be played, on clusters of its own. Plain data. */
export type Job =
  | { readonly kind: "scenarios"; readonly run: ScenarioRun }
  | { readonly kind: "test"; readonly run: TestRun }

export const execute = (job: Job): ReadonlyArray<ScenarioOutcome> | TestOutcome =>
  job.kind === "scenarios" ? runScenarios(job.run) : runTest(job.run)

/** Plays many scenarios and tests; their outcomes come in the order asked. */
export interface Player {
  scenarios(runs: ReadonlyArray<ScenarioRun>): Promise<ReadonlyArray<ReadonlyArray<ScenarioOutcome>>>
  tests(runs: ReadonlyArray<TestRun>): Promise<ReadonlyArray<TestOutcome>>
}

/** Plays on this thread, one after the other. */
export const player: Player = {
  scenarios: async (runs) => runs.map(runScenarios),
  tests: async (runs) => runs.map(runTest),
}
