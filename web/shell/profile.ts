import { textOf } from "../../core/files/bytes.ts"
import type { ShellState } from "../../sim/programs/shell/state.ts"
import { quoted } from "./quoted.ts"

/** The variables that the shell sets itself. */
const own = /^(PWD|OLDPWD|leader|BASH_REMATCH|\W.*)$/

/** A script that gives a new shell the directory, variables and functions of this one. */
export function profileOf({ process, variables, functions }: ShellState): string {
  const assignment = (name: string): ReadonlyArray<string> => {
    const elements = [...variables.elements(name)]
    const isMap = variables.has(name, "isAssociative")
    if (!isMap && elements.every(([key]) => key === "0")) return elements.map(([, value]) => `${name}=${quoted(value)}`)
    const members = elements.map(([key, value]) => `[${quoted(key)}]=${quoted(value)}`)
    return [...(isMap ? [`declare -A ${name}`] : []), `${name}=(${members.join(" ")})`]
  }
  const directory = quoted(process.directory)
  const lines = [
    // A reload keeps files, but no empty folders.
    `mkdir -p ${directory}; cd ${directory}`,
    ...variables.names().flatMap((name) => (own.test(name) ? [] : assignment(name))),
    ...variables.marked("exported").map(([name]) => `export ${name}`),
    ...Array.from(functions.values(), ({ node, source }) => source.slice(node.pos, node.end)),
  ]
  return textOf(lines.join("\n"))
}
