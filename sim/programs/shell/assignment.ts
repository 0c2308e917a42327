import type { Command } from "unbash"
import type { Run } from "../../docker/kernel/process.ts"
import { NotSimulated } from "../tools/refusal.ts"
import { arithmeticOf, type ExpansionScope, evaluateIn, expandText, expandWords, subscriptKey } from "./expansion.ts"
import { nextIndex } from "./variables.ts"

export type Assignment = Extract<Command["prefix"][number], { readonly type: "Assignment" }>

/** The new value of a variable. That of an integer variable is calculated. */
export function* assignedValue(shell: ExpansionScope, name: string, text: string, appendedTo?: string): Run<string> {
  if (!shell.variables.has(name, "isInteger")) return `${appendedTo ?? ""}${text}`
  return String(yield* evaluateIn(arithmeticOf(`${appendedTo || 0} + (${text || 0})`), shell))
}

/** Does `name=value`, `name+=value`, `name[index]=value` or `name=(values)`. */
export function* assign(shell: ExpansionScope, { name, value, append, index }: Assignment): Run<void> {
  const { variables } = shell
  if (value.type === "ArrayValue") {
    // All are expanded before the first is assigned: they may refer to the array.
    const given: Array<readonly [subscript: string | undefined, text: string]> = []
    for (const element of value.elements) {
      if (/^\[[^\]]*\]=/.test(element.text)) {
        const [, subscript, text = ""] = /^\[(.*?)\]=(.*)$/s.exec(yield* expandText(element, shell)) ?? []
        given.push([subscript, text])
      } else if (variables.has(name, "isAssociative")) throw new NotSimulated("an associative array without [key]=")
      else for (const text of yield* expandWords([element], shell)) given.push([undefined, text])
    }
    const elements = append ? variables.elements(name) : new Map<string, string>()
    variables.set(name, elements)
    let next = nextIndex(elements)
    for (const [subscript, text] of given) {
      if (subscript === undefined) elements.set(String(next++), yield* assignedValue(shell, name, text))
      else variables.setElement(name, yield* subscriptKey(name, subscript, shell), text)
    }
    return
  }
  const text = yield* expandText(value, shell)
  if (index === undefined)
    return shell.set(name, yield* assignedValue(shell, name, text, append ? shell.get(name) : ""))
  const key = yield* subscriptKey(name, yield* expandText(index, shell), shell)
  variables.setElement(
    name,
    key,
    yield* assignedValue(shell, name, text, append ? variables.elements(name).get(key) : ""),
  )
}
