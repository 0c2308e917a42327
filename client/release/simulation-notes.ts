import type { Why, WhyStatement } from "../../nodes/protocol/history.ts"
import * as api from "../api/index.ts"
import { isSimulated } from "../compose/state.ts"
import { linesOf } from "../tasks/output.ts"
import type { ReleaseCaller } from "./deadline.ts"

const askSimulation = async (caller: ReleaseCaller, stack: string): Promise<Why> =>
  (await isSimulated(caller)) ? api.explainState(caller.engine, stack) : { Statements: [], Problems: [] }

/** Whether a statement is about a placeholder, or about a port that is open under another number. */
const isNote = ({ IsPlaceholder, MovedPort }: WhyStatement): boolean =>
  IsPlaceholder === true || MovedPort !== undefined

/** What a simulated cluster assumes about the stacks or services with these names. Empty on a real cluster. */
export async function readPlaceholders(
  caller: Pick<ReleaseCaller, "engine">,
  names: ReadonlyArray<string>,
): Promise<ReadonlyArray<WhyStatement>> {
  if (names.length === 0 || !(await isSimulated(caller))) return []
  const answers = await Promise.all([...new Set(names)].map((name) => api.explainState(caller.engine, name)))
  return answers.flatMap(({ Statements }) => Statements.filter((one) => isNote(one) || one.IsAssumed))
}

/** Says which parts of a stack a simulated cluster could not judge, and which ports it could not open. */
export async function showSimulationNotes(caller: ReleaseCaller, stack: string): Promise<void> {
  const { Statements, Problems } = await askSimulation(caller, stack)
  caller.err(linesOf(Statements.filter(isNote).map(({ What }) => What)))
  for (const { ClosedPort, Cause, Advice } of Problems)
    if (ClosedPort !== undefined) caller.err(linesOf([`Warning: ${Cause}`, `  fix: ${Advice}`]))
}

/** The stack's published TCP ports that a simulation could not open, each with the port that it has opened instead, if any. */
export async function unopenedPortsOf(
  caller: ReleaseCaller,
  stack: string,
): Promise<ReadonlyMap<number, number | undefined>> {
  const { Statements, Problems } = await askSimulation(caller, stack)
  const ports = new Map<number, number | undefined>()
  for (const { ClosedPort } of Problems) if (ClosedPort !== undefined) ports.set(ClosedPort, undefined)
  for (const { MovedPort } of Statements) if (MovedPort) ports.set(MovedPort.Published, MovedPort.Local)
  return ports
}
