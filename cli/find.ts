import { CliError } from "../client/errors.ts"
import { suggestion } from "./args/suggest.ts"
import { hintsFor } from "./guesses.ts"
import { type CommandEntry, type Group, isGroup } from "./table.ts"

/** A command or group, the words that lead to it, and the remaining words. */
export interface Found {
  readonly entry: CommandEntry | Group
  readonly path: ReadonlyArray<string>
  readonly rest: ReadonlyArray<string>
}

/** Finds the command for a command line. Stops at the first option. */
export function find(root: Group, words: ReadonlyArray<string>, program = "drydock"): Found {
  let entry: CommandEntry | Group = root
  const path = [program]
  let rest = words
  while (isGroup(entry)) {
    const word: string | undefined = rest[0]
    if (word === undefined || word.startsWith("-")) break
    const next: readonly [string, CommandEntry | Group] | undefined = lookUp(entry, word)
    if (next === undefined) throw unknownCommand(root, entry, path, word)
    path.push(next[0])
    entry = next[1]
    rest = rest.slice(1)
  }
  return { entry, path, rest }
}

const lookUp = (group: Group, word: string): readonly [string, CommandEntry | Group] | undefined =>
  Object.entries(group.commands).find(
    ([name, entry]) => name === word || (!isGroup(entry) && entry.aliases?.includes(word) === true),
  )

function unknownCommand(root: Group, group: Group, path: ReadonlyArray<string>, word: string): CliError {
  const command = path.join(" ")
  const does = group.onlyDocker?.[word]
  if (does !== undefined) {
    const docker = ["docker", ...path.slice(1), word].join(" ")
    return new CliError(`'${command} ${word}' does not exist. Use '${docker}', which ${does}`)
  }
  const hint = hintFor(root, group, path, word)
  const usage = path.length > 1 ? `\nUsage:  ${command} COMMAND\n` : ""
  return new CliError(
    `drydock: unknown command: ${command} ${word}\n${hint}${usage}\nRun '${command} --help' for more information`,
  )
}

/**
 * The hint for an unknown command. A word with a meaning of its own is not treated as a typo: `status` is not a
 * misspelt `stats`.
 */
function hintFor(root: Group, group: Group, path: ReadonlyArray<string>, word: string): string {
  const [program = "drydock", ...groups] = path
  const hints = hintsFor(root, groups, word).map(
    ([command, purpose]) => [command.replace("drydock", program), purpose] as const,
  )
  if (hints.length === 0) {
    const near = suggestion(word, Object.keys(group.commands))
    return near === undefined ? "" : `\nDid you mean '${path.join(" ")} ${near}'?\n`
  }
  if (hints.length === 1) return `\nDid you mean '${hints[0]?.[0]}'?\n`
  const width = Math.max(...hints.map(([command]) => command.length))
  const lines = hints.map(([command, purpose]) => `  ${command.padEnd(width)}  ${purpose}\n`)
  return `\nDid you mean one of these?\n${lines.join("")}`
}
