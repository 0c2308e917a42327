import { connect } from "node:net"
import * as Result from "effect/Result"
import { dockerSocket } from "../../client/connection/endpoint.ts"
import { drydockVersion } from "../../core/version.ts"
import { parseArgs } from "../args/parse.ts"
import { root } from "../commands.ts"
import { completionsOf } from "../completion/command-tree.ts"
import { find } from "../find.ts"
import { rootFlags } from "../global-options.ts"
import type { ProcessContext } from "../process.ts"
import { main } from "../run.ts"
import type { PluginName } from "./names.ts"

/** Answers a call of the docker command (docker/cli, cli-plugins/manager), and returns the exit code. */
export async function runPlugin(name: PluginName, argv: ReadonlyArray<string>, outer: ProcessContext): Promise<number> {
  const prefix = name === "drydock" ? [] : [name]
  const context = { ...outer, program: name === "drydock" ? "docker drydock" : "docker", defaultHost: dockerSocket }
  if (argv[0] === "docker-cli-plugin-metadata") {
    const ShortDescription = find(root, prefix).entry.summary
    const metadata = { SchemaVersion: "0.1.0", Vendor: "Drydock", Version: `v${drydockVersion}`, ShortDescription }
    context.out(`${JSON.stringify(metadata, null, 2)}\n`)
    return 0
  }
  if (argv[0] === "__complete") {
    context.out(await complete([...prefix, ...argv.slice(2)], context))
    return 0
  }
  endWithDocker()
  return main(commandLine(name, prefix, argv), context)
}

/**
 * Removes the plugin's name from the arguments. Docker passes its whole command line: `[OPTIONS] [help] NAME ...`. If
 * the plugin is called without docker, the name is missing.
 */
function commandLine(name: string, prefix: ReadonlyArray<string>, argv: ReadonlyArray<string>): ReadonlyArray<string> {
  const words = Result.getOrUndefined(parseArgs(argv, rootFlags, false))?.args ?? argv
  const at = argv.length - words.length + (words[0] === "help" ? 1 : 0)
  return argv.toSpliced(at, argv[at] === name ? 1 : 0, ...prefix)
}

/** Cobra's directives to the shell. */
const withFiles = ":0\n"
const withoutFiles = ":4\n"

/** Completions of the last word in Cobra's format. */
async function complete(typed: ReadonlyArray<string>, context: ProcessContext): Promise<string> {
  const current = typed.at(-1) ?? ""
  const completions = new Map((await completionsOf(root)).map((completion) => [completion.path, completion]))
  let path = "drydock"
  for (const word of typed.slice(0, -1)) if (completions.has(`${path} ${word}`)) path += ` ${word}`
  const { words = [], names } = completions.get(path) ?? {}
  if (words.some(({ word, takesValue }) => takesValue && word === typed.at(-2))) return withFiles
  const isOption = current.startsWith("-")
  const lines = [
    ...words.filter(({ word }) => word.startsWith("-") === isOption).map(({ word, help }) => `${word}\t${help}`),
    ...(names === undefined || isOption ? [] : await listNames(names, context)),
  ].filter((line) => line.startsWith(current))
  return lines.length === 0 ? withFiles : `${lines.join("\n")}\n${withoutFiles}`
}

/**
 * Lists the names to complete. Only plain ones are returned, because Cobra's script for bash expands what it is given.
 */
async function listNames(command: ReadonlyArray<string>, context: ProcessContext): Promise<ReadonlyArray<string>> {
  const printed: Array<string | Uint8Array> = []
  await main(command, { ...context, out: (text) => printed.push(text), err: () => {} })
  return printed.join("").match(/^\w[\w.:/@-]*$/gm) ?? []
}

/**
 * Ends the plugin when docker ends. Docker does not pass signals on: without a terminal that would deliver them, it
 * closes this socket instead.
 */
function endWithDocker(): void {
  const address = process.env.DOCKER_CLI_PLUGIN_SOCKET
  if (!address) return
  connect(address.replace(/^@/, "\0"))
    .on("end", () => process.kill(process.pid, "SIGINT"))
    .on("error", () => {})
    .resume()
    .unref()
}
