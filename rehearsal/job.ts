import type { ScenarioOutcome } from "./outcome.ts"
import { runScenarios, type ScenarioRun } from "./run-scenario.ts"
import { runTest, type TestOutcome, type TestRun } from "./run-test.ts"

/**
 * A unit of work for a thread: scenarios or a test, which get their own clusters. It is plain data, so it can be sent.
 */
export type Job =
  | { readonly kind: "scenarios"; readonly run: ScenarioRun }
  | { readonly kind: "test"; readonly run: TestRun }

export const execute = (job: Job): ReadonlyArray<ScenarioOutcome> | TestOutcome =>
  job.kind === "scenarios" ? runScenarios(job.run) : runTest(job.run)

/** Runs many scenarios and tests, and returns their outcomes in the same order. */
export interface Player {
  scenarios(runs: ReadonlyArray<ScenarioRun>): Promise<ReadonlyArray<ReadonlyArray<ScenarioOutcome>>>
  tests(runs: ReadonlyArray<TestRun>): Promise<ReadonlyArray<TestOutcome>>
}

/** A player that runs scenarios and tests on the calling thread, one after the other. */
export const player: Player = {
  scenarios: async (runs) => runs.map(runScenarios),
  tests: async (runs) => runs.map(runTest),
}
