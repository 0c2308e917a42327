import { file } from "../../files/entry.ts"
import { programHeader } from "../../files/image-files.ts"
import { placeOf } from "../../files/tar.ts"
import type { Process, Run } from "../../kernel/process.ts"
import { assetIndex } from "../assets.ts"
import { installFile, makeFolders } from "../installed-files.ts"
import { isPackageName, parseManifest, readLock, readManifest, textAt } from "./manifest.ts"
import { offered } from "./offer.ts"
import { bestVersion, isBuiltIn, isTool, type Package, Resolver } from "./resolver.ts"

/** The package that comes with the simulation: of the major version that is asked for, else the nearest. Its files only name the asset. */
function bundled(name: string, range: string): Package | undefined {
  const all = assetIndex().packages.filter((one) => one.name === name)
  const major = Number(/^[\^~=v]*(\d+)/.exec(range)?.[1] ?? Number.POSITIVE_INFINITY)
  const found = all.find(({ version }) => Number.parseInt(version, 10) >= major) ?? all.at(-1)
  const text = JSON.stringify({ name, version: found?.version })
  const manifest = parseManifest(text)
  if (found === undefined || manifest === undefined) return undefined
  const files = {
    "package.json": text,
    "index.js": `module.exports = process.getBuiltinModule("${found.asset}")\n`,
    ...(name === "dotenv" && { "config.js": 'require("./index.js").config()\n' }),
  }
  return { manifest, files: Object.entries(files).map(([path, data]) => [path, file(data)]) }
}

/** Its stand-in is taken even where the real one is at hand. */
const isTooSlow = (name: string): boolean => name === "bcryptjs"

export interface Installation {
  /** Version ranges by name. */
  readonly wanted: ReadonlyMap<string, string>
  readonly project: string
  /** Where packages go, and where their commands. */
  readonly modules: string
  readonly commands: string
}

/** Installs what can be had, and says what cannot. Errors: those of writing. */
export function* install(process: Process, { wanted, project, modules, commands }: Installation): Run<void> {
  const { files } = process
  const resolver = new Resolver(offered(files), readLock(files, project), wanted)
  const [substitutes, tools, missing]: [Array<string>, Array<string>, Array<string>] = [[], [], []]
  if (wanted.size > 0) makeFolders(files, modules)
  for (const [name, range] of wanted) {
    const present = readManifest(files, `${modules}/${name}`)
    if (isBuiltIn(name)) installFile(files, `${commands}/${name}`, programHeader, 0o755)
    else if (isTool(name)) tools.push(name)
    else if (!(present && bestVersion([present.version], range)) && (isTooSlow(name) || !resolver.add(name))) {
      const own = bundled(name, range)
      if (own === undefined) missing.push(name)
      else {
        resolver.placed.set(name, own)
        substitutes.push(`${name}@${own.manifest.version}`)
      }
    }
    yield* process.sleep(1)
  }
  // What express 4 brings along, and programs use without asking for it.
  const parser =
    substitutes.some((one) => one.startsWith("express@")) &&
    !resolver.placed.has("body-parser") &&
    bundled("body-parser", wanted.get("express")?.includes("4.") ? "1" : "*")
  if (parser) resolver.placed.set("body-parser", parser)
  for (const [folder, one] of resolver.placed) {
    write(process, one, `${modules}/${folder}`, folder === one.manifest.name ? commands : undefined)
    yield* process.sleep(1)
  }
  const list = `${modules}/.not-installed`
  if (missing.length + tools.length > 0)
    files.write(list, `${textAt(files, list)}${[...missing, ...tools].join("\n")}\n`)
  const notes = [
    [substitutes, "notice not on this computer, so the simulation's own are taken"],
    [tools, "warn NOT installed, as build tools are not simulated"],
    [
      missing,
      'warn NOT installed, as the simulation has no registry and no native code (run "npm install" on this computer first)',
    ],
  ] as const
  for (const [names, note] of notes) if (names.length > 0) yield* process.write(`npm ${note}: ${names.join(", ")}\n`, 2)
  const { size } = resolver.placed
  yield* process.write(`\nadded ${size} package${size === 1 ? "" : "s"}\n`)
}

function write(
  { files }: Process,
  { manifest, files: entries }: Package,
  folder: string,
  commands: string | undefined,
): void {
  for (const [path, entry] of entries)
    if (entry.type === "file" && placeOf(path)) installFile(files, folder + placeOf(path), entry.data)
  for (const [name, script] of commands === undefined ? [] : manifest.bin) {
    const [link, target] = [`${commands}/${name}`, folder + placeOf(script)]
    if (commands === undefined || !isPackageName(name) || files.find(link, false) || !files.find(target)) continue
    files.change(target, { mode: 0o755 })
    makeFolders(files, commands)
    // Relative, so that node_modules may be moved.
    files.link(link, commands.endsWith("/.bin") ? `../${manifest.name}${placeOf(script)}` : target)
  }
}
