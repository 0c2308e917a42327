import type { FlagTable } from "../args/flag.ts"
import type { Command } from "../command.ts"

/** The part of the command table that completion needs. */
export interface Branch {
  readonly summary: string
  readonly commands: Readonly<Record<string, Branch | Leaf>>
}
interface Leaf {
  readonly summary: string
  readonly aliases?: ReadonlyArray<string>
  readonly load: () => Promise<{ readonly command: Command }>
}

/** A word that can be completed, with its description. */
export interface Word {
  readonly word: string
  readonly help: string
  readonly takesValue: boolean
}

/**
 * The completions after a command such as "drydock service ps". `names` is the drydock command line that lists the
 * names to complete, such as those of the services.
 */
export interface Completion {
  readonly path: string
  readonly words: ReadonlyArray<Word>
  readonly names: ReadonlyArray<string> | undefined
}

/** Completions for all commands below `branch`, including aliases. */
export async function completionsOf(branch: Branch, path = "drydock"): Promise<ReadonlyArray<Completion>> {
  const commands = Object.entries(branch.commands).map(([word, { summary }]) => ({
    word,
    help: summary,
    takesValue: false,
  }))
  const completions: Completion[] = [{ path, words: [...commands, ...common], names: undefined }]
  for (const [name, entry] of Object.entries(branch.commands)) {
    if ("commands" in entry) {
      completions.push(...(await completionsOf(entry, `${path} ${name}`)))
      continue
    }
    const { command } = await entry.load()
    const words = [...optionsOf(command.flags), ...common.filter(({ word }) => !(word.slice(2) in command.flags))]
    const names = name === "create" || name === "pull" ? undefined : namesFor(command.usage)
    for (const own of [name, ...(entry.aliases ?? [])]) completions.push({ path: `${path} ${own}`, words, names })
  }
  return completions
}

const common: ReadonlyArray<Word> = [
  { word: "--help", help: "Print usage", takesValue: false },
  { word: "--host", help: "Address of the cluster", takesValue: true },
]

const optionsOf = (flags: FlagTable): ReadonlyArray<Word> =>
  Object.entries(flags)
    .filter(([, flag]) => flag.hidden !== true)
    .map(([name, { help, implied }]) => ({
      word: `--${name}`,
      help: help.split("\n")[0]?.replace(/:$/, "") ?? "",
      takesValue: implied === undefined,
    }))
    .sort((a, b) => (a.word < b.word ? -1 : 1))

/**
 * A template that prints a field, or nothing if it has several lines, because a shell reads one name per line. The
 * separator is in Go's raw quotes, because `\n` becomes a line break before the template is parsed.
 */
const oneLine = (field: string): string => `{{if eq (len (split ${field} \`\\n\`)) 1}}{{${field}}}{{end}}`

/** The commands that list names, by their word in a usage. Names are untrusted: the scripts must not let a shell evaluate them. */
const lists: ReadonlyArray<readonly [word: string, command: ReadonlyArray<string>]> = [
  ["SERVICE", ["service", "ls", "--format", "{{.Name}}"]],
  ["STACK", ["stack", "ls", "--format", "{{.Name}}"]],
  ["NODE", ["node", "ls", "--format", oneLine(".Hostname")]],
  ["NETWORK", ["network", "ls", "--format", oneLine(".Name")]],
  ["SECRET", ["secret", "ls", "--format", "{{.Name}}"]],
  ["CONFIG", ["config", "ls", "--format", "{{.Name}}"]],
  ["VOLUME", ["volume", "ls", "--quiet"]],
  ["CONTAINER", ["ps", "--all", "--format", "{{.Names}}"]],
  ["IMAGE", ["images", "--format", "{{.Repository}}:{{.Tag}}"]],
  ["MACHINE", ["machine", "ls", "--quiet"]],
]

const namesFor = (usage: string): ReadonlyArray<string> | undefined =>
  lists.find(([word]) => new RegExp(`\\b${word}\\b`).test(usage))?.[1]

/** A word in the scripts' format. Options that take a value end in "=". */
export const valueMark = ({ word, takesValue }: Word): string => (takesValue ? `${word}=` : word)
