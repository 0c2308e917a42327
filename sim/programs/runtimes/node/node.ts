import { textOf } from "../../../../core/files/bytes.ts"
import { parseOptions } from "../../../docker/engine/options.ts"
import { programHeader } from "../../../docker/files/image-files.ts"
import type { Process, Program, Run } from "../../../docker/kernel/process.ts"
import { signals } from "../../../docker/kernel/signals.ts"
import { announce, asset, wasmModule } from "../assets.ts"
import { interpret } from "../interpreter.ts"
import { readManifest } from "../npm/manifest.ts"
import { watch } from "../watcher.ts"
import { QuickJs } from "./quickjs.ts"

const versionOf = ({ env }: Process): string => env.get("NODE_VERSION") ?? "22.21.1"

const assets = { module: "quickjs", snapshot: "node" }

/** Runs JavaScript. `what`: the `script` or the `source`, and what else `lib/internal/main.cjs` reads. */
export function runJavaScript(process: Process, what: object): Run<number> {
  announce(assets)
  return interpret(
    process,
    { version: versionOf(process), args: [], preloads: [], envFiles: [], ...what },
    (host) => new QuickJs(wasmModule(assets.module), host, asset(assets.snapshot)),
  )
}

/** Whether the real container may have a script that this one lacks: its image is not known, or a compiler would have made it. */
function isOutOfSight(process: Process, script: string | undefined): boolean {
  const { files, kernel, env } = process
  if (script === undefined) return !kernel.hasAllFiles && !env.has("NODE_VERSION")
  const entry = files.find(process.path(script)) ?? files.find(process.path(`${script}.js`))
  if (entry?.type === "file") return entry.data === programHeader
  if (entry?.type === "folder" && entry.entries.size > 0) return false
  const [output] = /^(.*\/)?(dist|build|out|\.next|\.output)(\/|$)/.exec(script) ?? []
  const isCompiled =
    output && (files.find(process.path(output)) || readManifest(files, process.directory)?.scripts.has("build"))
  return !kernel.hasAllFiles || Boolean(isCompiled)
}

export const node: Program = function* (process, args) {
  const words = [...(process.env.get("NODE_OPTIONS")?.match(/\S+/g) ?? []), ...args]
  const { options, operands } = parseOptions(
    words,
    [..."erC", "eval", "require", "import", "loader", "experimental-loader", "env-file", "input-type", "watch-path"],
    true,
  )
  const given = (...names: ReadonlyArray<string>) => names.flatMap((name) => options.get(name) ?? []).map(textOf)
  if (given("v", "version").length > 0) {
    yield* process.write(`v${versionOf(process)}\n`)
    return 0
  }
  // Command line tools ask before they start, and some need at least one.
  if (options.has("v8-options")) {
    yield* process.write("Options:\n  --harmony (has no effect in the simulation)\n")
    return 0
  }
  const rest = operands.map(textOf)
  const prints = given("p", "print").length > 0
  const source = given("e", "eval")[0] ?? (prints ? rest.shift() : undefined)
  const tests = options.has("test")
  const script = source === undefined && rest[0] !== "-" && !tests ? rest.shift() : undefined
  if (given("h", "help").length > 0 || isOutOfSight(process, script && operands[0]))
    return yield* process.kernel.unsimulated(process, args)
  const more = {
    preloads: given("r", "require", "import", "loader", "experimental-loader"),
    types: ["transform", "strip"].find((kind) => options.has(`experimental-${kind}-types`)),
    tests,
    envFiles: given("env-file"),
    checks: given("c", "check").length > 0,
  }
  const run = (own: Process) => runJavaScript(own, { script, source, prints, args: rest, ...more })
  if (script === undefined || !(options.has("watch") || options.has("watch-path"))) return yield* run(process)
  return yield* watch(process, {
    run,
    roots: [process.path(options.get("watch-path") ?? ".")],
    isWatched: (path) => options.has("watch-path") || /\.[cm]?[jt]s$/.test(path),
    signal: signals.TERM,
    restarting: `Restarting '${operands[0]}'\n`,
    ended: (exitCode) => `${exitCode === 0 ? "Completed" : "Failed"} running '${operands[0]}'\n`,
  })
}
