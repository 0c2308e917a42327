import { pathsTo } from "../../../../core/files/entry.ts"
import { type CommandLine, parseOptions } from "../../../docker/engine/options.ts"
import { SystemError } from "../../../docker/files/error.ts"
import type { Process, Program, Run } from "../../../docker/kernel/process.ts"
import { signals } from "../../../docker/kernel/signals.ts"
import { quoted } from "../../shell/quote.ts"
import { install } from "./install.ts"
import { fieldsOf, type Manifest, parseJson, parseSpec, readLock, readManifest, textAt } from "./manifest.ts"

const versions: Readonly<Record<string, string>> = { npm: "10.9.4", npx: "10.9.4", yarn: "1.22.22", pnpm: "10.24.0" }
/** Commands that change nothing which a simulation has. */
const housekeeping = /^(cache|config|set|audit|dedupe|fund|rebuild|update|store|fetch)$/

export const wordOf = (text: string): string => (/^[\w./=:@-]+$/.test(text) ? text : quoted(text))

function* fail(process: Process, exitCode: number, ...lines: ReadonlyArray<string>): Run<number> {
  yield* process.write(lines.map((line) => `npm error ${line}\n`).join(""), 2)
  return exitCode
}

/** Runs a command line with the packages' commands in PATH, and passes signals on to it. */
export function* runCommand(
  process: Process,
  line: string,
  variables: Readonly<Record<string, string>> = {},
): Run<number> {
  const folders = ["", ...pathsTo(process.directory)].reverse().map((folder) => `${folder}/node_modules/.bin`)
  const env = new Map([
    ...process.env,
    ...Object.entries(variables),
    ["PATH", [...folders, process.env.get("PATH")].join(":")],
  ])
  for (const signal of [signals.INT, signals.TERM]) process.handlers.set(signal, "catch")
  const child = process.spawn(["/bin/sh", "-c", line], env)
  for (;;) {
    const exitCode = yield* process.wait(child, true)
    if (exitCode !== undefined) return exitCode
    for (const signal of process.pending.splice(0)) process.kernel.deliver(child, signal)
  }
}

/** Those of the scripts that there are, until one fails. */
function* runScripts(
  process: Process,
  { name, version, scripts }: Manifest,
  events: ReadonlyArray<string>,
  isSilent = false,
): Run<number> {
  for (const event of events) {
    const line = scripts.get(event)
    if (line === undefined) continue
    if (!isSilent) yield* process.write(`\n> ${name && version ? `${name}@${version} ` : ""}${event}\n> ${line}\n\n`)
    const exitCode = yield* runCommand(process, line, {
      npm_lifecycle_event: event,
      npm_package_name: name,
      npm_package_version: version,
    })
    if (exitCode === 128 + signals.TERM)
      return yield* fail(
        process,
        1,
        `path ${process.directory}`,
        "command failed",
        "signal SIGTERM",
        `command sh -c ${line}`,
      )
    if (exitCode !== 0) return exitCode
  }
  return 0
}

function withoutManifest(process: Process): Run<number> {
  const path = process.path("package.json")
  return process.files.find(path)
    ? fail(
        process,
        1,
        "code EJSONPARSE",
        `JSON.parse Invalid package.json: ${path} must be actual JSON, not just JavaScript.`,
      )
    : fail(
        process,
        254,
        "code ENOENT",
        `enoent Could not read package.json: Error: ENOENT: no such file or directory, open '${path}'`,
      )
}

function* run(process: Process, { options, operands: [event = "", ...args] }: CommandLine): Run<number> {
  const manifest = readManifest(process.files, process.directory)
  if (manifest === undefined) return yield* withoutManifest(process)
  const usual = event === "start" && process.files.find(process.path("server.js")) ? "node server.js" : undefined
  const line = manifest.scripts.get(event) ?? usual
  if (line === undefined) return options.has("if-present") ? 0 : yield* fail(process, 1, `Missing script: "${event}"`)
  const scripts = new Map(manifest.scripts).set(event, [line, ...args.map(wordOf)].join(" "))
  return yield* runScripts(
    process,
    { ...manifest, scripts },
    [`pre${event}`, event, `post${event}`],
    options.has("s") || options.has("silent"),
  )
}

/** Why `npm ci` refuses. */
function lockError({ files, directory }: Process, { dependencies }: Manifest): string | undefined {
  if (files.find(`${directory}/npm-shrinkwrap.json`)) return undefined
  if (files.find(`${directory}/package-lock.json`) === undefined)
    return "The `npm ci` command can only install with an existing package-lock.json"
  const locked = [...readLock(files, directory)].map((one) => parseSpec(one)[0])
  const [name] = [...dependencies].find(([one, range]) => /^[\^~\d]/.test(range) && !locked.includes(one)) ?? []
  return (
    name &&
    `\`npm ci\` can only install packages when your package.json and package-lock.json are in sync. Missing: ${name} from lock file`
  )
}

function* installCommand(process: Process, { options, operands }: CommandLine, isClean: boolean): Run<number> {
  const { files, env, directory: project } = process
  const named = new Map(operands.filter((word) => word !== ".").map(parseSpec))
  if (options.has("g") || options.has("global") || options.get("location") === "global") {
    const prefix = env.get("NPM_CONFIG_PREFIX") ?? "/usr/local"
    yield* install(process, {
      wanted: named,
      project,
      modules: `${prefix}/lib/node_modules`,
      commands: `${prefix}/bin`,
    })
    return 0
  }
  const manifest = readManifest(files, project)
  // Yarn and the npm of older images find nothing to do.
  const isLenient = !isClean && (process.name === "yarn" || Number.parseInt(env.get("NODE_VERSION") ?? "", 10) < 16)
  if (manifest === undefined && named.size === 0)
    return isLenient && !files.find(process.path("package.json")) ? 0 : yield* withoutManifest(process)
  const refusal = isClean && manifest && lockError(process, manifest)
  if (refusal) return yield* fail(process, 1, "code EUSAGE", refusal)
  const isProduction =
    env.get("NODE_ENV") === "production" ||
    options.has("production") ||
    options.has("prod") ||
    options.get("omit") === "dev" ||
    /^prod/.test(options.get("only") ?? "")
  const hasDev = !isProduction || options.get("include") === "dev" || options.get("production") === "false"
  const wanted = new Map([
    ...(manifest?.dependencies ?? []),
    ...((hasDev && manifest?.devDependencies) || []),
    ...named,
  ])
  // A folder of this computer is mounted read-only: Node finds packages above it, too.
  const isMounted = files.mounts().findLast(({ path }) => `${project}/node_modules/`.startsWith(`${path}/`))?.readOnly
  const modules = isMounted ? "/node_modules" : process.path("node_modules")
  yield* install(process, { wanted, project, modules, commands: `${modules}/.bin` })
  if (named.size === 0)
    return manifest && !options.has("ignore-scripts") ? yield* runScripts(process, manifest, ["postinstall"]) : 0
  const key = options.has("D") || options.has("save-dev") ? "devDependencies" : "dependencies"
  if (!isMounted && !options.has("no-save"))
    changeManifest(process, (json) => ({ ...json, [key]: { ...fieldsOf(json[key]), ...Object.fromEntries(named) } }))
  return 0
}

/** `npm ls`: the project's own dependencies. */
function* listPackages(process: Process): Run<number> {
  const { files, directory } = process
  const { name, version, dependencies = [], devDependencies = [] } = readManifest(files, directory) ?? {}
  const lines = [...new Map([...dependencies, ...devDependencies])].map(([one, range]) => {
    const found = readManifest(files, `${directory}/node_modules/${one}`)
    return found ? `+-- ${one}@${found.version}` : `+-- UNMET DEPENDENCY ${one}@${range}`
  })
  const title = name ? `${name}@${version} ${directory}` : directory
  yield* process.write(`${[title, ...(lines.length > 0 ? lines : ["`-- (empty)"])].join("\n")}\n\n`)
  return 0
}

function changeManifest(process: Process, change: (json: Readonly<Record<string, unknown>>) => object): void {
  const path = process.path("package.json")
  process.files.write(path, `${JSON.stringify(change(parseJson(textAt(process.files, path)) ?? {}), undefined, 2)}\n`)
}

/** npm, and yarn and pnpm, which do the same under other words. */
export const npm: Program = function* (process, args) {
  const { name, kernel, files } = process
  const { options, operands } = parseOptions(
    args,
    ["prefix", "cwd", "omit", "include", "only", "loglevel", "registry", "cache", "network-timeout"],
    name === "npx",
  )
  if (options.has("v") || options.has("version")) {
    yield* process.write(`${versions[name]}\n`)
    return 0
  }
  const isGlobal = operands[0] === "global"
  const [command = name === "yarn" ? "install" : "help", ...rest] =
    name === "npx" ? ["exec", ...operands] : operands.slice(Number(isGlobal))
  const line = { options: isGlobal ? new Map([["g", ""]]) : options, operands: rest }
  const start = process.path(options.get("prefix") ?? options.get("cwd") ?? ".")
  const project = pathsTo(start).findLast((folder) => files.find(`${folder}/package.json`)) ?? start
  // What `npm run build` makes is made up for later stages, with sources or without.
  const isUnknown =
    files.find(`${project}/package.json`) === undefined && (!kernel.hasAllFiles || operands.includes("build"))
  if (isUnknown) return yield* kernel.unsimulated(process, args)
  try {
    if (command === "exec") return yield* runCommand(process, rest.map(wordOf).join(" "))
    if (command === "init")
      changeManifest(process, (json) => ({
        name: process.directory.replace(/^.*\//, ""),
        version: "1.0.0",
        main: "index.js",
        ...json,
      }))
    if (command === "init" || housekeeping.test(command)) return 0
    process.chdir(project)
    if (/^(install|i|add|ci)$/.test(command)) return yield* installCommand(process, line, command === "ci")
    // It also adds what is missing.
    if (command === "prune")
      return yield* installCommand(
        process,
        { options: new Map([...options, ["ignore-scripts", ""]]), operands: [] },
        false,
      )
    if (/^run(-script)?$/.test(command)) return yield* run(process, line)
    const isScript =
      /^(start|test|stop)$/.test(command) || (name !== "npm" && readManifest(files, project)?.scripts.has(command))
    if (isScript) return yield* run(process, { options, operands })
    if (/^(ls|list)$/.test(command)) return yield* listPackages(process)
    if (name !== "npm" && files.find(process.path(`node_modules/.bin/${command}`)))
      return yield* runCommand(process, args.slice(args.indexOf(command)).map(wordOf).join(" "))
    // Before release 7 it is a command of npm's own, which runs no script of that name.
    if (name === "npm" && command === "build" && Number.parseInt(process.env.get("NODE_VERSION") ?? "", 10) < 15)
      return 0
    if (name !== "npm") return yield* kernel.unsimulated(process, args)
    const isKnown = !readManifest(files, project)?.scripts.has(command)
    const hint = `Unknown command: "${command}"\n\nDid you mean this?\n  npm run ${command}\n`
    yield* process.write(isKnown ? `npm: not simulated: the command ${command}\n` : hint, 2)
    return isKnown ? 0 : 1
  } catch (error) {
    if (!(error instanceof SystemError)) throw error
    return yield* fail(
      process,
      243,
      `code ${error.code}`,
      `Error: ${error.code}: ${error.message.toLowerCase()}, in '${project}'`,
    )
  }
}
