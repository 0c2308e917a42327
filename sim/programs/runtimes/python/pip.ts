import { parseOptions } from "../../../docker/engine/options.ts"
import type { Process, Program } from "../../../docker/kernel/process.ts"
import { asset, assetIndex } from "../assets.ts"
import { installFile } from "../installed-files.ts"
import { textAt } from "../npm/manifest.ts"

export const versionOf = ({ env }: Process): string => env.get("PYTHON_VERSION") ?? "3.12.12"

const siteOf = (process: Process, prefix: string): string =>
  `${prefix}/lib/python${versionOf(process).split(".", 2).join(".")}/site-packages`

/** The virtual environment that a program was called from, or the system's. */
function prefixOf(process: Process): string {
  const [name = ""] = process.argv
  const folders = name.includes("/")
    ? [process.path(name).replace(/\/[^/]*$/, "")]
    : (process.env.get("PATH") ?? "").split(":")
  return folders.find((folder) => process.files.find(`${folder}/activate`))?.replace(/\/bin\/?$/, "") ?? "/usr/local"
}

const userPrefix = ({ env }: Process): string => `${env.get("HOME")}/.local`

export const sitePackages = (process: Process): ReadonlyArray<string> =>
  [prefixOf(process), userPrefix(process)].map((prefix) => siteOf(process, prefix))

/** What stand-ins bring along, and which have a command. */
const needs: ReadonlyMap<string, ReadonlyArray<string>> = new Map([
  ["flask", ["jinja2", "markupsafe", "werkzeug"]],
  ["jinja2", ["markupsafe"]],
  ["mysql", ["pymysql"]],
  ["pymongo", ["bson"]],
  ["flask_pymongo", ["pymongo", "bson"]],
])
/** The module that a distribution brings. */
const moduleOf = (name: string): string =>
  name.replaceAll("-", "_").replace(/^python_|_binary$|(?<=^mysql)_connector(_python)?$/, "")
const commands = ["flask", "gunicorn"]
/** What only pip itself or the real Flask would use. */
const unneeded = /^(pip|setuptools|wheel|itsdangerous|blinker|dnspython)$/

/** The names in a requirements file, which PowerShell writes in UTF-16. */
const requirementsOf = (text: string): ReadonlyArray<string> =>
  text
    .replace(/^(\xef\xbb\xbf|\xff\xfe)/, "")
    .replaceAll("\0", "")
    .match(/^\w[\w.-]*/gm) ?? []

/** It installs the stand-ins in `packages/`, and says what it has none for. */
export const pip: Program = function* (process, args) {
  const { files, kernel } = process
  const { options, operands } = parseOptions(args, [
    ..."rctifew",
    "wheel-dir",
    "requirement",
    "target",
    "prefix",
    "index-url",
    "extra-index-url",
    "trusted-host",
    "find-links",
    "timeout",
  ])
  const [command, ...named] = operands
  if (options.has("V") || options.has("version")) {
    yield* process.write(`pip 25.0.1 from ${siteOf(process, prefixOf(process))}/pip (python ${versionOf(process)})\n`)
    return 0
  }
  const list = options.get("r") ?? options.get("requirement")
  const isAbsent = list !== undefined && files.find(process.path(list)) === undefined
  if (command === "list" || command === "freeze") {
    const sites = sitePackages(process).filter((site) => files.find(site))
    for (const [name] of sites.flatMap((site) => files.list(site)))
      if (name.endsWith(".py"))
        yield* process.write(`${name.slice(0, -3)}${command === "list" ? " " : "=="}0+stand.in\n`)
    return 0
  }
  if ((command !== "install" && command !== "wheel") || (isAbsent && !kernel.hasAllFiles))
    return yield* kernel.unsimulated(process, args)
  if (isAbsent) {
    yield* process.write(`ERROR: Could not open requirements file: [Errno 2] No such file or directory: '${list}'\n`, 2)
    return 1
  }
  const wanted = [
    textAt(files, process.path(list ?? "")),
    ...named.map((word) => /(\w+)-[^/]*\.whl$/.exec(word)?.[1] ?? word),
  ]
    .flatMap(requirementsOf)
    .map((name) => name.toLowerCase())
  if (command === "wheel") {
    const folder = process.path(options.get("w") ?? options.get("wheel-dir") ?? ".")
    for (const name of wanted)
      installFile(files, `${folder}/${name.replaceAll("-", "_")}-0-py3-none-any.whl`, "not simulated\n")
    yield* process.write("pip: wheels are not simulated: these files only tell their names to pip install\n", 2)
    return 0
  }
  const modules = new Set(
    wanted.filter((name) => !unneeded.test(name)).flatMap((name) => [name, ...(needs.get(moduleOf(name)) ?? [])]),
  )
  const prefix =
    options.get("prefix") ??
    (options.has("user") || !files.may(prefixOf(process), 2) ? userPrefix(process) : prefixOf(process))
  const site = process.path(options.get("t") ?? options.get("target") ?? siteOf(process, prefix))
  const fileOf = (name: string) => `${moduleOf(name)}.py`
  const had = [...modules].filter((name) => assetIndex().names.includes(`pip/${fileOf(name)}`))
  const missing = [...modules].filter((name) => !had.includes(name))
  const interpreter = files.find(`${prefix}/bin/activate`) ? `${prefix}/bin/python` : "/usr/bin/env python3"
  for (const name of had) {
    installFile(files, `${site}/${fileOf(name)}`, asset(`pip/${fileOf(name)}`).toString("latin1"))
    if (commands.includes(name))
      installFile(
        files,
        process.path(`${prefix}/bin/${name}`),
        `#!${interpreter}\nimport ${name}\n${name}.main()\n`,
        0o755,
      )
  }
  if (had.length > 0) yield* process.write(`Installed the simulation's small stand-ins for: ${had.join(", ")}\n`)
  if (missing.length > 0) {
    installFile(files, `${site}/.not-installed`, `${textAt(files, `${site}/.not-installed`)}${missing.join("\n")}\n`)
    yield* process.write(`WARNING: NOT installed, as the simulation has no package index: ${missing.join(", ")}\n`, 2)
  }
  return 0
}
