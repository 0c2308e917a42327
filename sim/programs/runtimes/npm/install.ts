import { type Entry, file, symlink } from "../../../../core/files/entry.ts"
import { type ArchiveEntry, placeOf } from "../../../../core/tar/tar.ts"
import { programHeader } from "../../../docker/files/image-files.ts"
import type { Process, Run } from "../../../docker/kernel/process.ts"
import { installFile, makeFolders } from "../installed-files.ts"
import { bundled, isBuiltIn, isTool, replaced } from "./bundled.ts"
import { isPackageName, readLayout, readLock, readManifest, textAt } from "./manifest.ts"
import { bestVersion, type Package, Resolver } from "./resolver.ts"
import { offered } from "./tarballs.ts"

/** Where a dependency comes from. */
type Origin = "host" | "simulation" | "built in" | "tool" | "nowhere"

/** Places a dependency from this computer, or else the simulation's own. */
export function place(resolver: Resolver, name: string, range: string): Origin {
  if (isBuiltIn(name)) return "built in"
  if (isTool(name)) return "tool"
  if (!replaced.has(name) && resolver.add(name)) return "host"
  const own = bundled(name, range)
  if (own === undefined) return "nowhere"
  resolver.placed.set(name, own)
  // What express brings along, and programs use without asking for it.
  const parser = name === "express" && bundled("body-parser", own.manifest.version.startsWith("4.") ? "1" : "*")
  if (parser && !resolver.placed.has("body-parser")) resolver.placed.set("body-parser", parser)
  return "simulation"
}

/** The files of a package, by their paths within node_modules, and the links of its commands in `.bin`. */
export function* entriesOf(folder: string, { manifest, files }: Package): Generator<ArchiveEntry> {
  const scripts = new Set([...manifest.bin.values()].map(placeOf))
  for (const [path, entry] of files)
    if (entry.type === "file" && placeOf(path))
      yield [folder + placeOf(path), file(entry.data, { mode: scripts.has(placeOf(path)) ? 0o755 : 0o644 })]
  for (const [name, script] of folder === manifest.name ? manifest.bin : [])
    if (isPackageName(name) && files.some(([path]) => placeOf(path) === placeOf(script)))
      yield [`.bin/${name}`, symlink(`../${folder}${placeOf(script)}`)]
}

export interface Installation {
  /** Version ranges by name. */
  readonly wanted: ReadonlyMap<string, string>
  readonly project: string
  /** Where packages go, and where their commands. */
  readonly modules: string
  readonly commands: string
}

const notes: ReadonlyArray<readonly [Origin, string]> = [
  ["simulation", "notice using the versions built into the simulation"],
  ["tool", "warn NOT installed, as build tools are not simulated"],
  [
    "nowhere",
    'warn NOT installed, as the simulation has no registry and no native code (run "npm install" on this computer first)',
  ],
]

/** Installs what can be had, and says what cannot. Errors: those of writing. */
export function* install(process: Process, installation: Installation): Run<void> {
  const { wanted, project, modules, commands } = installation
  const { files } = process
  const resolver = new Resolver(offered(files), readLock(files, project), wanted, readLayout(files, project))
  const origins = new Map<string, Origin>()

  if (wanted.size > 0) makeFolders(files, modules)
  for (const [name, range] of wanted) {
    const present = readManifest(files, `${modules}/${name}`)
    if (isBuiltIn(name)) installFile(files, `${commands}/${name}`, programHeader, 0o755)
    else if (replaced.has(name) || !(present && bestVersion([present.version], range)))
      origins.set(name, place(resolver, name, range))
    yield* process.sleep(1)
  }
  for (const [folder, one] of resolver.placed) {
    for (const [path, entry] of entriesOf(folder, one)) write(process, installation, path, entry)
    yield* process.sleep(1)
  }

  const from = (...kinds: ReadonlyArray<Origin>) =>
    [...origins].flatMap(([name, origin]) => (kinds.includes(origin) ? name : []))
  const [list, lacking] = [`${modules}/.not-installed`, from("nowhere", "tool")]
  if (lacking.length > 0) files.write(list, `${textAt(files, list)}${lacking.join("\n")}\n`)
  for (const [origin, note] of notes) {
    const names = from(origin).map((name) =>
      origin === "simulation" ? `${name}@${resolver.placed.get(name)?.manifest.version}` : name,
    )
    if (names.length > 0) yield* process.write(`npm ${note}: ${names.join(", ")}\n`, origin === "simulation" ? 1 : 2)
  }

  const { size } = resolver.placed
  yield* process.write(`\nadded ${size} package${size === 1 ? "" : "s"}\n`)
}

function write({ files }: Process, { modules, commands }: Installation, path: string, entry: Entry): void {
  if (entry.type === "file") installFile(files, `${modules}/${path}`, entry.data, entry.mode)
  const link = path.replace(".bin", commands)
  if (entry.type !== "symlink" || files.find(link, false)) return
  makeFolders(files, commands)
  // Relative where it can be, so that node_modules may be moved.
  files.link(link, commands.endsWith("/.bin") ? entry.target : entry.target.replace("..", modules))
}
