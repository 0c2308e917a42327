import { type Group, isGroup } from "../../cli/table.ts"
import { textOf } from "../../core/files/bytes.ts"
import { entryAt } from "../platform/files.ts"
import { resolve } from "../platform/path.ts"
import { commandsOf } from "./commands.ts"
import type { CommandedCluster } from "./docker.ts"

/** The words that may stand where a line ends. Folders end in a slash. */
export async function completions(
  line: string,
  directory: string,
  cluster: CommandedCluster,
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
  let group: Group = commandsOf()
  for (const word of rest) {
    const entry = Object.hasOwn(group.commands, word) ? group.commands[word] : undefined
    if (entry === undefined) continue
    if (isGroup(entry)) group = entry
    else if (start.startsWith("-"))
      return matching(Object.keys((await entry.load()).command.flags).map((name) => `--${name}`))
    else return matching([...namesOf(cluster), ...files])
  }
  return matching(Object.keys(group.commands))
}

/** Of hosts, services, and the default host's own containers and images. */
function namesOf(cluster: CommandedCluster): ReadonlyArray<string> {
  const { hosts, services } = cluster.scene()
  const engine = cluster.engine("")
  return [
    ...[...hosts, ...services].map(({ name }) => name),
    ...(engine?.containers() ?? []).flatMap(({ Name, Settings }) => (Settings ? Name.replace(/^\//, "") : [])),
    ...(engine?.images() ?? []).flatMap(({ References }) => References.map((tag) => tag.replace(/:latest$/, ""))),
  ]
}

function namesIn(path: string): ReadonlyArray<string> {
  const folder = entryAt(path)
  return folder?.type === "folder"
    ? Array.from(folder.entries, ([name, { type }]) => textOf(name) + (type === "folder" ? "/" : ""))
    : []
}
