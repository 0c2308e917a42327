import type { Why, WhyStatement } from "../../nodes/protocol/history.ts"
import * as api from "../api/index.ts"
import { isSimulated } from "../compose/state.ts"
import { linesOf } from "../tasks/output.ts"
import type { ReleaseCaller } from "./deadline.ts"

const askSimulation = async (caller: ReleaseCaller, stack: string): Promise<Why> =>
  (await isSimulated(caller)) ? api.explainState(caller.engine, stack) : { Statements: [] }

/** What a simulated cluster assumes of the stacks or services with these names. Nothing on a real one. */
export async function readPlaceholders(
  caller: Pick<ReleaseCaller, "engine">,
  names: ReadonlyArray<string>,
): Promise<ReadonlyArray<WhyStatement>> {
  if (names.length === 0 || !(await isSimulated(caller))) return []
  const answers = await Promise.all([...new Set(names)].map((name) => api.explainState(caller.engine, name)))
  return answers.flatMap(({ Statements }) => Statements.filter(({ IsPlaceholder }) => IsPlaceholder))
}

/** Says which parts of a stack a simulated cluster could not judge, and which ports it could not open. */
export async function showSimulationNotes(caller: ReleaseCaller, stack: string): Promise<void> {
  const { Statements, Problems = [] } = await askSimulation(caller, stack)
  caller.err(linesOf(Statements.filter(({ IsPlaceholder }) => IsPlaceholder).map(({ What }) => What)))
  for (const { ClosedPort, Cause, Advice } of Problems)
    if (ClosedPort !== undefined) caller.err(linesOf([`Warning: ${Cause}`, `  fix: ${Advice}`]))
}

/** The stack's published TCP ports that do not lead to it, because a simulation could not open them. */
export async function closedPortsOf(caller: ReleaseCaller, stack: string): Promise<ReadonlyArray<number>> {
  const { Problems = [] } = await askSimulation(caller, stack)
  return Problems.flatMap(({ ClosedPort }) => ClosedPort ?? [])
}
