import type { FlagTable } from "./args/flag.ts"
import type { Command } from "./command.ts"
import { rootFlags } from "./global-options.ts"
import { areAllPlaced, commandsByTask, commandsOfDocker } from "./root-help.ts"
import { type CommandEntry, type Group, isGroup } from "./table.ts"

/** Output of `drydock GROUP --help`. */
export function groupHelp(group: Group, path: ReadonlyArray<string>): string {
  const command = path.join(" ")
  const isRoot = path.length === 1
  const sections = [
    `Usage:  ${command}${isRoot ? " [OPTIONS]" : ""} COMMAND`,
    group.summary,
    // The web page's docker has further commands, and lists them as docker does.
    ...(isRoot && areAllPlaced(Object.keys(group.commands)) ? rootLists(group) : groupLists(group)),
    ...(isRoot ? [`Global Options:\n${flagUsages(rootFlags)}`] : []),
    `Run '${command} COMMAND --help' for more information on a command.`,
    ...(isRoot ? [asCalled(rootExamples, path)] : []),
  ]
  return `${sections.join("\n\n")}\n`
}

function groupLists({ commands }: Group): ReadonlyArray<string> {
  const entries = Object.entries(commands)
  const groups = entries.filter(([, entry]) => isGroup(entry))
  const others = entries.filter(([, entry]) => !isGroup(entry))
  return [...commandList("Management Commands", groups), ...commandList("Commands", others)]
}

function rootLists({ commands }: Group): ReadonlyArray<string> {
  const entriesOf = (names: ReadonlyArray<string>) =>
    names.flatMap((name) => (commands[name] ? [[name, commands[name]] as const] : []))
  const ofDocker = Object.entries(commandsOfDocker).map(
    ([kind, names]) => `  ${`${kind}:`.padEnd(11)} ${names.join(" ")}`,
  )
  return [
    ...Object.entries(commandsByTask).flatMap(([task, names]) => commandList(task, entriesOf(names))),
    `As in docker:\n${ofDocker.join("\n")}`,
  ]
}

const rootExamples = `Examples:
  # Start a simulated cluster
  drydock sim
  # Deploy a stack to it
  drydock stack deploy -c examples/voting-app.yml app
  # Crash a machine
  drydock machine crash worker1
  # Use another cluster or a Docker engine
  drydock --host tcp://10.0.0.5:2375 node ls`

/** Examples with the program's name as the user types it. */
const asCalled = (text: string, [program]: ReadonlyArray<string>): string =>
  text.replace(program === "docker" ? /^ {2}drydock(?= rehearse)/gm : /^ {2}drydock/gm, `  ${program}`)

function commandList(
  title: string,
  entries: ReadonlyArray<readonly [string, CommandEntry | Group]>,
): ReadonlyArray<string> {
  if (entries.length === 0) return []
  const width = Math.max(11, ...entries.map(([name]) => name.length + 1))
  return [`${title}:\n${entries.map(([name, entry]) => `  ${name.padEnd(width)} ${entry.summary}`).join("\n")}`]
}

/** Output of `drydock COMMAND --help`. */
export function commandHelp(leaf: CommandEntry, command: Command, path: ReadonlyArray<string>): string {
  const own = path.join(" ")
  const parent = path.slice(0, -1).join(" ")
  const aliases = leaf.aliases ?? []
  const sections = [
    `Usage:  ${usageLine(command, path)}`,
    leaf.summary,
    ...(aliases.length > 0 ? [`Aliases:\n  ${[own, ...aliases.map((alias) => `${parent} ${alias}`)].join(", ")}`] : []),
    ...(command.examples === undefined ? [] : [`Examples:\n${asCalled(examples(command.examples), path)}`]),
    ...(Object.keys(command.flags).length > 0 ? [`Options:\n${flagUsages(command.flags)}`] : []),
  ]
  return `${sections.join("\n\n")}\n`
}

/** The command with its arguments, as in error messages. */
const usageLine = (command: Command, path: ReadonlyArray<string>): string =>
  command.usage === "" ? path.join(" ") : `${path.join(" ")} ${command.usage}`

const examples = (list: ReadonlyArray<readonly [string, string]>): string =>
  list.map(([line, meaning]) => `  # ${meaning}\n  ${line}`).join("\n")

function flagUsages(flags: FlagTable): string {
  const rows = Object.entries(flags)
    .filter(([, flag]) => flag.hidden !== true)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, flag]) => {
      const short = flag.short === undefined ? "    " : `-${flag.short}, `
      const type = flag.type === "" ? "" : ` ${flag.type}`
      return {
        left: `  ${short}--${name}${type}`,
        help: flag.initial === true ? `${flag.help} (default true)` : flag.help,
      }
    })
  const width = Math.max(0, ...rows.map((row) => row.left.length)) + 3
  return rows.map(({ left, help }) => left.padEnd(width) + help.replaceAll("\n", `\n${" ".repeat(width)}`)).join("\n")
}
