import { parseOptions } from "../../../docker/engine/options.ts"
import type { Program } from "../../../docker/kernel/process.ts"
import { signalNames } from "../../../docker/kernel/signals.ts"
import { patternExpression } from "../../shell/pattern.ts"
import { watch } from "../watcher.ts"
import { fieldsOf, parseJson, readManifest, textAt } from "./manifest.ts"
import { runCommand, wordOf } from "./npm.ts"

const valued = [..."wiexds", "watch", "ignore", "ext", "exec", "delay", "config", "signal"]
const flags =
  /^(-[LqVICv]|--(legacy-watch|quiet|verbose|no-(stdin|colou?rs|update-notifier)|exitcrash|version|inspect.*))$/

/** Options of Node that have a value. */
const preloads = /^(-r|--(require|import|loader|env-file))$/

/** Its own options may stand anywhere before `--`. All other words are the program's. */
function split(args: ReadonlyArray<string>): { own: ReadonlyArray<string>; others: ReadonlyArray<string> } {
  const [own, others, left]: [Array<string>, Array<string>, Array<string>] = [[], [], [...args]]
  for (let word = left.shift(); word !== undefined && word !== "--"; word = left.shift()) {
    const [, name = "", value] = /^--?([^=]*)(=)?/.exec(word) ?? []
    if (valued.includes(name)) own.push(word, ...left.splice(0, value ? 0 : 1))
    else (flags.test(word) ? own : others).push(word)
  }
  return { own, others: [...others, ...left] }
}

/** It sees what changes in the container, as by `docker cp` or `compose watch`. Folders of this computer are copied when a container is made. */
export const nodemon: Program = function* (process, args) {
  const { own, others } = split(args)
  const { options, given = [] } = parseOptions(own, valued)
  if (options.has("v") || options.has("version")) {
    yield* process.write("3.1.0 (a stand-in)\n")
    return 0
  }
  const main = readManifest(process.files, process.directory)?.main
  const json = (name: string) => parseJson(textAt(process.files, process.path(name)))
  const config = json(options.get("config") ?? "nodemon.json") ?? fieldsOf(json("package.json")?.nodemonConfig)
  /** From the command line, where it may be given several times, or else from the configuration. */
  const setting = (short: string, name: string): ReadonlyArray<string> => {
    const values = given.filter(([one]) => one === short || one === name).map(([, value]) => value)
    return values.length > 0 ? values : [config[name] ?? []].flat().map(String)
  }
  const [runner] = setting("x", "exec")
  const script = others.find((word, at) => !word.startsWith("-") && !preloads.test(others[at - 1] ?? ""))
  const words = script !== undefined || runner ? others : [...others, main ?? "index.js"]
  const variables = Object.entries(fieldsOf(config.env)).map(([name, value]) => [name, String(value)])
  const line = [runner ?? ((script ?? main)?.endsWith(".ts") ? "ts-node" : "node"), ...words.map(wordOf)].join(" ")
  const usual = /\.ts\b/.test(line) ? "ts,json" : "js,mjs,cjs,json"
  const extensions: ReadonlyArray<string> = (setting("e", "ext").join() || usual).match(/\w+/g) ?? []
  const ignored = setting("i", "ignore").map((one) => patternExpression(`*/${one.replace(/^\.\/|\*\*\/|\/$/g, "")}*`))
  const roots = setting("w", "watch").map((one) => process.path(one.replace(/[^/]*\*.*/, "") || "."))
  const starting = `[nodemon] starting \`${line}\`\n`
  yield* process.write(`[nodemon] watching extensions: ${extensions.join()} (in the container, not on your computer)\n`)
  return yield* watch(process, {
    *run(child) {
      yield* child.write(starting)
      return yield* runCommand(child, line, Object.fromEntries(variables))
    },
    roots: roots.length > 0 ? roots : [process.directory],
    isWatched: (path) => extensions.includes(path.replace(/.*\./, "")) && !ignored.some((one) => one.test(path)),
    signal: signalNames.indexOf("USR2") + 1,
    restarting: "[nodemon] restarting due to changes...\n",
    ended: (exitCode) =>
      `[nodemon] ${exitCode === 0 ? "clean exit - waiting for changes before restart" : "app crashed - waiting for file changes before starting..."}\n`,
  })
}
