import { bool, listOf, struct, type TypeOf, text } from "../../../go/json/types.ts"
import type { TaskSpec } from "../../task-spec.ts"
import { JsonLabel } from "./json-label.ts"

const process = { Cmd: listOf(text), User: text, Privileged: bool, WorkingDir: text, Env: listOf(text) }

/** A command in a task's container, with the field names of POST /containers/ID/exec. */
const Hook = struct("Hook", process)
export interface Hook extends TypeOf<typeof Hook> {}

/** A container that runs to its end before a task's own starts. Without `Image`, it has the task's. */
const InitStep = struct("InitStep", { Image: text, ...process })
export interface InitStep extends TypeOf<typeof InitStep> {}

const Hooks = struct("Hooks", { PreStart: listOf(InitStep), PostStart: listOf(Hook), PreStop: listOf(Hook) })
export interface Hooks extends TypeOf<typeof Hooks> {}

/** The container label with the hooks that the agent runs for each task. */
export const hooksLabel: JsonLabel<Hooks> = new JsonLabel("drydock.hooks", Hooks, {}, hooksError)

export const hooksOf = (spec: TaskSpec | undefined): Hooks => hooksLabel.value(spec?.ContainerSpec?.Labels)

function hooksError({ PostStart = [], PreStop = [] }: Hooks): string | undefined {
  return [...PostStart, ...PreStop].some(({ Cmd }) => Cmd === undefined) ? "a hook has no command" : undefined
}

/** The variables of `base`, with those of `own` added or in their place. */
export function mergeEnv(base: ReadonlyArray<string> = [], own: ReadonlyArray<string> = []): ReadonlyArray<string> {
  const nameOf = (pair: string): string => pair.replace(/=.*$/s, "")
  const replaced = new Set(own.map(nameOf))
  return [...base.filter((pair) => !replaced.has(nameOf(pair))), ...own]
}
