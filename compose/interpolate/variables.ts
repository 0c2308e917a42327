import type { Node } from "../document.ts"
import { depth_max, expressionsIn } from "./expressions.ts"

/** A variable used in a file, with its default. */
export interface Variable {
  readonly name: string
  readonly default: string
  /** The text that replaces the variable when it is set, as in `${A:+this}`. */
  readonly alternate: string
  readonly required: boolean
}

function variablesIn(template: string, depth = 0): ReadonlyArray<Variable> {
  if (depth > depth_max) return []
  const groups: Array<ReadonlyArray<Variable>> = []
  /** Variables with an operator are held back, because Docker lists them after the others of their line, in reverse. */
  const held: Array<ReadonlyArray<Variable>> = []
  let reach = 0
  for (const found of expressionsIn(template)) {
    while (found.start >= reach && held.length > 0) groups.push(held.pop() ?? [])
    if (found.kind === "dollar") continue
    const [, name = "", operator = "", rest = ""] = /^(\w*)(?::?([-+?]))?(.*)$/s.exec(found.text) ?? []
    const variable = {
      name,
      default: operator === "-" ? rest : "",
      alternate: operator === "+" ? rest : "",
      required: operator === "?",
    }
    const group = [variable, ...variablesIn(variable.default || variable.alternate, depth + 1)]
    if (found.kind === "variable" && found.reach !== undefined) {
      held.push(group)
      reach = found.reach
    } else groups.push(group)
  }
  return [...groups, ...held.reverse()].flat()
}

/** All variables of a tree by name. A variable has the last default and alternate that any of its uses gives. */
export const variablesOf = (node: Node): ReadonlyMap<string, Variable> => {
  const found = new Map<string, Variable>()
  const visit = (at: Node): void => {
    if (at.kind === "sequence") for (const item of at.items) visit(item)
    if (at.kind === "mapping") for (const field of at.fields.values()) visit(field.node)
    if (at.kind !== "scalar" || typeof at.value !== "string") return
    for (const variable of variablesIn(at.value)) {
      const before = found.get(variable.name) ?? variable
      found.set(variable.name, {
        name: variable.name,
        default: variable.default || before.default,
        alternate: variable.alternate || before.alternate,
        required: variable.required || before.required,
      })
    }
  }
  visit(node)
  return new Map([...found].sort(([a], [b]) => (a < b ? -1 : 1)))
}
