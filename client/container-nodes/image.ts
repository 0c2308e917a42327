// Builds the image of a node from a base image and the running Drydock.

import { createHash } from "node:crypto"
import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from "node:fs"
import { createRequire, isBuiltin } from "node:module"
import { dirname, join } from "node:path"
import { fileURLToPath } from "node:url"
import { buildInClone } from "../../core/platform/clone.ts"
import { messageOf } from "../../core/thrown.ts"
import { drydockVersion } from "../../core/version.ts"
import { imageReferenceError } from "../../nodes/manager/controlapi/image-reference.ts"
import { architecture } from "../../scheduler/placement/filters.ts"
import * as api from "../api/index.ts"
import type { Caller } from "../caller.ts"
import { CliError, ifAnswered, interrupted } from "../errors.ts"
import { packFiles } from "../files/archive.ts"
import { interruptible } from "../interruptible.ts"
import { pullImage } from "../registry/pull.ts"
import { progressOf } from "../stream.ts"
import { lineWriter } from "../tasks/output.ts"
import type { OuterEngine } from "./outer-engine.ts"
import { bootScript, chooseNodeScript, dockerfile, installScript } from "./scripts.ts"
import { proxyOf } from "./surroundings.ts"

const root = fileURLToPath(new URL("../../..", import.meta.url))

interface Packed {
  readonly path: string
  readonly name: string
}

type Builder = Pick<Caller, "env" | "err" | "onInterrupt">

/** Returns the name of the image, which is built unless the engine has it. `named`: the user's base image, or "". */
export async function ensureNodeImage(caller: Builder, outer: OuterEngine, named: string): Promise<string> {
  const bringsNode = canCopyNode(outer.info)
  const base = named || (bringsNode ? "debian:13-slim" : "node:24-trixie-slim")
  const invalid = imageReferenceError(base)
  if (invalid) throw new CliError(`invalid --base-image: ${invalid}`, 125)

  const { Id } = await ensureImage(caller, outer, base)
  const files = [...packageFiles(), ...(bringsNode ? [...sqliteFiles(), ...libraryFiles()] : [])]
  const texts = Object.entries({
    Dockerfile: dockerfile(Id),
    "install.sh": installScript,
    "runtime/choose-node.sh": chooseNodeScript,
    "package/boot.sh": bootScript,
  })

  const hash = createHash("sha256").update(JSON.stringify([texts, bringsNode && process.version]))
  for (const { path, name } of files) hash.update(name).update(readFileSync(path))
  const tag = `drydock-node:${drydockVersion}-${hash.digest("hex").slice(0, 12)}`
  if (await ifAnswered(api.inspectImage(outer.engine, tag))) return tag

  caller.err(`Building the image ${tag} from ${base}. This is needed once for each version of Drydock.\n`)
  const node = bringsNode ? [{ path: realpathSync(process.execPath), name: "runtime/copied-node" }] : []
  await build(caller, outer, tag, packFiles([...node, ...files], texts))
  return tag
}

/** Pulls an image unless the engine has it. */
export async function ensureImage(
  { env, err, onInterrupt }: Builder,
  { engine }: OuterEngine,
  name: string,
  platform = "",
): Promise<api.InspectedImage> {
  const present = await ifAnswered(api.inspectImage(engine, name))
  if (present) return present
  err(`Pulling ${name}\n`)
  await pullImage({ env, err, onInterrupt, engine }, name, platform).catch(explained(() => `cannot pull ${name}:`))
  return api.inspectImage(engine, name)
}

const explained =
  (context: () => string) =>
  (error: unknown): never => {
    if (!(error instanceof CliError) || error.exitCode === interrupted) throw error
    throw new CliError(`${context()}\n${messageOf(error)}`)
  }

async function build(caller: Builder, outer: OuterEngine, tag: string, body: unknown): Promise<void> {
  const lines: Array<string> = []
  const log = lineWriter((line) => {
    if (/^(Step \d|Need to get |Fetched )/.test(line)) caller.err(`  ${line.slice(0, 70)}\n`)
    else if (!line.startsWith(" --->")) lines.push(`  ${line.trim()}`)
  })
  const buildargs = JSON.stringify(Object.fromEntries(proxyOf(outer, caller.env)))
  const request = { method: "POST", query: { t: tag, forcerm: true, buildargs }, body } as const
  await interruptible(caller, async (signal) => {
    for await (const { stream = "" } of progressOf(outer.engine.stream("/build", { ...request, signal })))
      log.write(stream)
  }).catch(explained(() => ["cannot build the image of the nodes:", ...lines.slice(-10)].join("\n")))
}

/**
 * Whether the running Node can be copied into the image. Node's own builds for Linux need only glibc and GCC's
 * libraries, but those of distributions need others too.
 */
function canCopyNode({ Architecture = "" }: api.Info): boolean {
  if (process.platform !== "linux" || process.arch.replace("x64", "amd64") !== architecture({ Architecture }))
    return false
  const isLinked = Object.entries(process.config.variables).some(([key, is]) => key.startsWith("node_shared") && is)
  return !isLinked && !/ld-musl|\/nix\/store/.test(readFileSync("/proc/self/maps", "utf8"))
}

/** The GCC libraries that this Node has loaded. Node needs libatomic since version 25, and slim images lack it. */
function libraryFiles(): ReadonlyArray<Packed> {
  const loaded = readFileSync("/proc/self/maps", "utf8").matchAll(
    /\/.*\/(lib(?:atomic|stdc\+\+|gcc_s)\.so\.\d+)[.\d]*$/gm,
  )
  const paths = new Map([...loaded].map(([path, name]) => [name, path]))
  return [...paths].sort().flatMap(([name, path]) => filesAt(path, `runtime/libraries/${name}`))
}

function filesAt(path: string, name: string): ReadonlyArray<Packed> {
  if (!existsSync(path)) return []
  if (!statSync(path).isDirectory()) return [{ path: realpathSync(path), name }]
  return readdirSync(path)
    .sort()
    .flatMap((entry) => filesAt(join(path, entry), `${name}/${entry}`))
}

/** The files of the package, which a clone has too, without those that only the simulation and the page need. */
function packageFiles(): ReadonlyArray<Packed> {
  const { files }: { files: ReadonlyArray<string> } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"))
  const needed = files.filter((name) => !["dist/runtimes", "dist/web", "examples"].includes(name))
  return ["package.json", ...needed].flatMap((name) => filesAt(join(root, name), `package/${name}`))
}

/**
 * The files of SQLite to copy for Node 20, which has none built in. A package carries its own, and a clone has
 * better-sqlite3.
 */
function sqliteFiles(): ReadonlyArray<Packed> {
  if (isBuiltin("node:sqlite")) return []
  buildInClone("sqlite")
  const parts = ["package.json", "lib", "build/Release/better_sqlite3.node", "bindings.js", "index.js"]
  const files: Array<Packed> = []
  let from = join(root, "package.json")
  // Each package depends on the next, so the next is resolved from the previous package's folder.
  for (const name of ["better-sqlite3", "bindings", "file-uri-to-path"]) {
    const folders = createRequire(from).resolve.paths(name) ?? []
    const found = folders.map((folder) => join(folder, name, "package.json")).find(existsSync)
    if (found === undefined) break
    from = realpathSync(found)
    for (const part of parts) files.push(...filesAt(join(dirname(from), part), `runtime/node_modules/${name}/${part}`))
  }
  return files
}
