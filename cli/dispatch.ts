import * as Result from "effect/Result"
import { CliError, UsageError } from "../client/errors.ts"
import { shownText } from "../core/shown-text.ts"
import type { FlagTable } from "./args/flag.ts"
import { type ParsedArgs, parseArgs } from "./args/parse.ts"
import { suggestion } from "./args/suggest.ts"
import type { Command } from "./command.ts"
import { find } from "./find.ts"
import { globals, rootFlags } from "./global-options.ts"
import type { ProcessContext } from "./process.ts"
import { type CommandEntry, type Group, isGroup } from "./table.ts"
import { guardedOutput } from "./written.ts"

/** Runs a command line with the commands of `root`, and returns its exit code. */
export async function dispatch(root: Group, argv: ReadonlyArray<string>, context: ProcessContext): Promise<number> {
  try {
    await run(root, argv, context)
    return 0
  } catch (error) {
    if (!(error instanceof CliError)) throw error
    if (error.message !== "") context.err(shownText(`${error.message}\n`))
    return error.exitCode
  }
}

async function run(root: Group, argv: ReadonlyArray<string>, context: ProcessContext): Promise<void> {
  const before = parseGlobals(argv)
  const wantsHelp = before.flags.help === true || before.args[0] === "help"
  const words = await withGroupOptions(root, before.args[0] === "help" ? before.args.slice(1) : before.args)
  if (before.flags.version === true) return showVersion(context)

  const { entry, path, rest } = find(root, words, context.program)
  if (isGroup(entry)) return runGroup(entry, path, rest, context)
  const { command } = await entry.load()
  if (wantsHelp) return showHelp(entry, command, path, context)
  const parsed = parseCommand(command, path, rest)
  if (parsed.flags.help === true && command.flags.help === undefined) return showHelp(entry, command, path, context)
  checkArity(command, path, parsed.args.length)

  const hostAfter = command.flags.host === undefined ? String(parsed.flags.host) : ""
  const given = Object.fromEntries([...before.changed].map((name) => [name, before.flags[name]]))
  const anyManager = entry.anyManager ?? root.commands[path[1] ?? ""]?.anyManager
  const usesServers = root.commands[path[1] ?? ""]?.usesServers
  const options = { ...given, ...(anyManager && { anyManager }), ...(usesServers && { usesServers }) }
  const cli = guardedOutput(context.connect(hostAfter || String(before.flags.host), options))

  const isDetached = parsed.flags.detach === true || parsed.flags.wait === true
  if (entry.withoutReader && !isDetached) context.setWithoutReader?.(entry.withoutReader)
  try {
    await command.run(cli, parsed)
  } catch (error) {
    if (!(error instanceof UsageError)) throw error
    await showHelp(entry, command, path, context)
  }
}

/** Moves a group's options behind its command: `compose -f FILE config` becomes `compose config -f FILE`. */
async function withGroupOptions(root: Group, words: ReadonlyArray<string>): Promise<ReadonlyArray<string>> {
  const [first = "", ...rest] = words
  const group = root.commands[first]
  if (group === undefined || !isGroup(group)) return words
  if (/^(--version|-v)$/.test(rest[0] ?? "") && group.commands.version) return [first, "version", ...rest.slice(1)]
  const parsed = parseArgs(rest, { ...globals, ...(await group.options?.()) }, false)
  if (Result.isFailure(parsed) || parsed.success.args.length === 0) return words
  const { flags, changed, args } = parsed.success
  const [subcommand = "", ...after] = args
  // The long form is used, since a letter may mean something else to the command.
  const before = [...changed].flatMap((name) => [flags[name]].flat().map((value) => `--${name}=${value}`))
  return [first, subcommand, ...before, ...after]
}

/** Parses the options before the first word. */
function parseGlobals(argv: ReadonlyArray<string>): ParsedArgs {
  const parsed = parseArgs(argv, rootFlags, false)
  if (Result.isSuccess(parsed)) return parsed.success
  throw new CliError(
    `${parsed.failure}\n\nUsage:  drydock [OPTIONS] COMMAND\n\nRun 'drydock --help' for more information`,
    125,
  )
}

async function runGroup(
  group: Group,
  path: ReadonlyArray<string>,
  rest: ReadonlyArray<string>,
  context: ProcessContext,
): Promise<void> {
  const parsed = parseArgs(rest, { ...globals, ...(await group.options?.()) })
  if (Result.isFailure(parsed)) {
    throw new CliError(
      `${parsed.failure}\n\nUsage:  ${path.join(" ")} COMMAND\n\nRun '${path.join(" ")} --help' for more information`,
      misused(path),
    )
  }
  const { groupHelp } = await import("./help.ts")
  context.out(groupHelp(group, path))
}

async function showVersion(context: ProcessContext): Promise<void> {
  const { drydockVersion } = await import("../core/version.ts")
  context.out(`Drydock version ${drydockVersion}\n`)
}

async function showHelp(
  leaf: CommandEntry,
  command: Command,
  path: ReadonlyArray<string>,
  context: ProcessContext,
): Promise<void> {
  const { commandHelp } = await import("./help.ts")
  context.out(commandHelp(leaf, command, path))
}

export function parseCommand(command: Command, path: ReadonlyArray<string>, words: ReadonlyArray<string>): ParsedArgs {
  const table: FlagTable = { ...withoutTakenShorts(command.flags), ...command.flags }
  const parsed = parseArgs(words, table, command.interspersed ?? true, (name) => flagHint(name, Object.keys(table)))
  if (Result.isSuccess(parsed)) return parsed.success
  const advice = command.flagHints?.[/^unknown shorthand flag: '(\w)'/.exec(parsed.failure)?.[1] ?? ""]
  throw new CliError(
    `${parsed.failure}${advice ? `\n\n${advice}` : ""}\n\nUsage:  ${usageOf(command, path)}\n\nRun '${path.join(" ")} --help' for more information`,
    misused(path),
  )
}

/** The exit code for a command line that cannot be parsed: 125 as in docker, or 1 as in docker compose. */
const misused = ([, group]: ReadonlyArray<string>): number => (group === "compose" ? 1 : 125)

/** The global options, without the letters that the command uses itself: `run -h` is the host name, and `--help` still works. */
const withoutTakenShorts = (own: FlagTable): FlagTable =>
  Object.fromEntries(
    Object.entries(globals).map(([name, flag]) => {
      const { short, ...long } = flag
      return [name, Object.values(own).some((taken) => taken.short === short) ? long : flag]
    }),
  )

function flagHint(unknown: string, known: ReadonlyArray<string>): string {
  const near = suggestion(unknown, known)
  return near === undefined ? "" : `\n\nDid you mean --${near}?`
}

const usageOf = (command: Command, path: ReadonlyArray<string>): string => [...path, command.usage].join(" ").trim()

function checkArity(command: Command, path: ReadonlyArray<string>, count: number): void {
  const { min, max } = command.arity
  if (count >= min && (max === undefined || count <= max)) return
  const own = path.join(" ")
  const what =
    max === 0
      ? "accepts no arguments"
      : min === max
        ? `requires ${plural(min)}`
        : count < min
          ? `requires at least ${plural(min)}`
          : `requires at most ${plural(max ?? 0)}`
  const verb = max === undefined ? "See" : "Run"
  throw new CliError(
    `drydock: '${own}' ${what}\n\nUsage:  ${usageOf(command, path)}\n\n${verb} '${own} --help' for more information`,
  )
}

const plural = (count: number): string => `${count} ${count === 1 ? "argument" : "arguments"}`
