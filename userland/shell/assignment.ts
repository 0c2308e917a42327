import type { Command } from "unbash"
import type { Run } from "../../machine/kernel/process.ts"
import { type ExpansionScope, expandText, expandWords } from "./expansion.ts"
import type { Elements, Variables } from "./variables.ts"

export type Assignment = Extract<Command["prefix"][number], { readonly type: "Assignment" }>

/** Does `name=value`, `name+=value`, `name[index]=value` or `name=(values)`. */
export function* assign(
  shell: ExpansionScope & { readonly variables: Variables },
  { name, value, append, index }: Assignment,
): Run<void> {
  if (value.type === "ArrayValue") {
    const elements: Elements = append ? shell.variables.elements(name) : new Map()
    let next = Math.max(-1, ...[...elements.keys()].map(Number).filter(Number.isInteger)) + 1
    for (const element of value.elements) {
      const [, subscript, text] = /^\[([^\]]*)\]=(.*)$/s.exec(element.text) ?? []
      if (subscript === undefined || text === undefined) {
        for (const one of yield* expandWords([element], shell)) elements.set(String(next++), one)
      } else {
        const expanded = (yield* expandText(element, shell)).replace(/^\[[^\]]*\]=/, "")
        elements.set(subscript.replace(/^(["'])(.*)\1$/, "$2"), expanded)
      }
    }
    return shell.variables.set(name, elements)
  }
  const text = yield* expandText(value, shell)
  if (index === undefined) return shell.set(name, append ? `${shell.get(name) ?? ""}${text}` : text)
  const subscript = yield* expandText(index, shell)
  const key = (/^\w*[A-Za-z]\w*$/.test(subscript) ? shell.get(subscript) : undefined) ?? subscript
  const before = append ? (shell.variables.elements(name).get(key) ?? "") : ""
  shell.variables.setElement(name, key, `${before}${text}`)
}
