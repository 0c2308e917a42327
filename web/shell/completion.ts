import { root } from "../../cli/commands.ts"
import { type Group, isGroup } from "../../cli/table.ts"
import type { ClusterStatus } from "../../nodes/protocol/status.ts"
import { textOf } from "../../sim/machine/files/bytes.ts"
import { entryAt } from "../platform/files.ts"
import { resolve } from "../platform/path.ts"

/** The words that may stand where a line ends. Folders end in a slash. */
export async function completions(
  line: string,
  directory: string,
  { nodes, services }: ClusterStatus,
): Promise<ReadonlyArray<string>> {
  const words = (line.split(/[|;&(]/).at(-1) ?? "").trimStart().split(/\s+/)
  const start = words.pop() ?? ""
  const matching = (candidates: ReadonlyArray<string>) =>
    [...new Set(candidates)].filter((word) => word.startsWith(start)).sort()
  const [first, ...rest] = words
  if (first === undefined) return matching(namesIn("/bin"))
  const folder = start.slice(0, start.lastIndexOf("/") + 1)
  const files = namesIn(resolve(directory, folder)).map((name) => folder + name)
  if (first !== "docker" && first !== "drydock") return matching(files)
  let group: Group = root
  for (const word of rest) {
    const entry = Object.hasOwn(group.commands, word) ? group.commands[word] : undefined
    if (entry === undefined) continue
    if (isGroup(entry)) group = entry
    else if (start.startsWith("-"))
      return matching(Object.keys((await entry.load()).command.flags).map((name) => `--${name}`))
    else
      return matching([
        ...nodes.map(({ Description }) => Description.Hostname),
        ...services.map(({ Spec }) => Spec.Name),
        ...files,
      ])
  }
  return matching(Object.keys(group.commands))
}

function namesIn(path: string): ReadonlyArray<string> {
  const folder = entryAt(path)
  return folder?.type === "folder"
    ? Array.from(folder.entries, ([name, { type }]) => textOf(name) + (type === "folder" ? "/" : ""))
    : []
}
