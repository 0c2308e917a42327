import { taskStates } from "../../core/model/task-state.ts"
import * as api from "../api/index.ts"
import type { Caller } from "../caller.ts"
import { stackFilter } from "../release/namespace.ts"
import type { Task } from "../types.ts"

/** The task states in their order, without "remove" and "orphaned". */
const counted: ReadonlyArray<string> = taskStates.slice(0, taskStates.indexOf("remove"))

/** The state's place in the order, from 1; 0 for one that is not counted. */
export const stateNumber = (state: string): number => counted.indexOf(state) + 1
export const isOver = (state: string): boolean => stateNumber(state) > stateNumber("running")

/** Filters that every task passes. A list by label alone would leave out the removed tasks of nodes that are down. */
const anyDesiredState = ["ready", "running", "complete", "shutdown", "remove"].map(
  (state) => ["desired-state", state] as const,
)

export const unfinishedTasks = async (caller: Pick<Caller, "engine">, stack: string): Promise<ReadonlyArray<Task>> =>
  (await api.listTasks(caller.engine, { filters: [stackFilter(stack), ...anyDesiredState] })).filter(
    ({ Status }) => !isOver(Status.State),
  )
