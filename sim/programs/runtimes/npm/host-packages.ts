import { type Dirent, readdirSync, readFileSync } from "node:fs"
import { readdir, readFile } from "node:fs/promises"
import { homedir } from "node:os"
import { join } from "node:path"
import { gzipSync } from "node:zlib"
import { bytesOf } from "../../../../core/files/bytes.ts"
import { file } from "../../../../core/files/entry.ts"
import { type ArchiveEntry, pack } from "../../../../core/tar/tar.ts"
import { parseJson, parseManifest } from "./manifest.ts"
import type { PackageSource } from "./resolver.ts"

type Add = (name: string, version: string, read: () => Uint8Array) => void

const list = (folder: string) => readdir(folder, { withFileTypes: true }).catch(() => [])
const read = (path: string) => readFile(path, "latin1").catch(() => "")

/** Folders below the working directory in which the project is looked for. */
const folders_max = 500

/** The packages on this computer: in npm's cache, and in the node_modules of the project with this package.json. The page has none. */
export async function hostPackages(manifest: string): Promise<PackageSource> {
  const { add, source } = collection()
  const { DRYDOCK_HOST_PACKAGES, npm_config_cache, NPM_CONFIG_CACHE, LOCALAPPDATA } = process.env
  if (DRYDOCK_HOST_PACKAGES !== "0") {
    const project = manifest && (await findProject(manifest))
    if (project) await addInstalled(join(project, "node_modules"), add)
    const cache =
      npm_config_cache ?? NPM_CONFIG_CACHE ?? (LOCALAPPDATA ? join(LOCALAPPDATA, "npm-cache") : join(homedir(), ".npm"))
    await addCached(join(cache, "_cacache"), add)
  }
  return source
}

/** The packages in the node_modules of a folder. */
export async function installedPackages(project: string): Promise<PackageSource> {
  const { add, source } = collection()
  await addInstalled(join(project, "node_modules"), add)
  return source
}

function collection(): { readonly add: Add; readonly source: PackageSource } {
  const found = new Map<string, Map<string, () => Uint8Array>>()
  return {
    add: (name, version, get) => found.set(name, (found.get(name) ?? new Map()).set(version, get)),
    source: (name) => found.get(name) ?? new Map(),
  }
}

/** Whether a folder has its own node_modules. A link of that name could lead out of a stranger's checkout. */
const hasModules = (entries: ReadonlyArray<Dirent>): boolean =>
  entries.some((entry) => entry.name === "node_modules" && entry.isDirectory())

/** A client sends its build context, and not where that is. */
async function findProject(manifest: string): Promise<string | undefined> {
  const folders = [process.cwd()]
  for (const folder of folders) {
    const entries = await list(folder)
    if (hasModules(entries) && (await read(join(folder, "package.json"))) === manifest) return folder
    for (const entry of entries)
      if (entry.isDirectory() && !/^(\.|node_modules$)/.test(entry.name) && folders.length < folders_max)
        folders.push(join(folder, entry.name))
  }
  return undefined
}

/** Links are not followed. pnpm has its packages in .pnpm/NAME@VERSION/node_modules. */
async function addInstalled(modules: string, add: Add): Promise<void> {
  for (const entry of await list(modules)) {
    if (!entry.isDirectory()) continue
    const folder = join(modules, entry.name)
    const manifest = parseManifest(await read(join(folder, "package.json")))
    if (manifest) add(manifest.name, manifest.version, () => gzipSync(pack(filesOf(folder, "package")), { level: 1 }))
    if (/^(@[^+]*|\.pnpm)$/.test(entry.name)) await addInstalled(folder, add)
    else if (hasModules(await list(folder))) await addInstalled(join(folder, "node_modules"), add)
  }
}

function* filesOf(folder: string, name: string): Generator<ArchiveEntry> {
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    const [from, to] = [join(folder, entry.name), `${name}/${bytesOf(entry.name)}`]
    if (entry.isFile()) yield [to, file(readFileSync(from, "latin1"))]
    else if (entry.isDirectory() && entry.name !== "node_modules") yield* filesOf(from, to)
  }
}

/** A published tarball never changes, so each file of the index is read once. */
const entries = new Map<string, { readonly key?: unknown; readonly integrity?: unknown }>()

async function entryAt(path: string) {
  const text = entries.has(path) ? "" : await read(path)
  const { key, integrity } = entries.get(path) ?? parseJson(text.slice(text.lastIndexOf("\t") + 1)) ?? {}
  if (integrity) entries.set(path, { key, integrity })
  return { key, integrity }
}

/** The index of npm's cache has a file for each address, whose last line says where its content is. */
async function addCached(cache: string, add: Add): Promise<void> {
  const index = join(cache, "index-v5")
  for (const { name: bucket } of await list(index)) {
    const paths = await readdir(join(index, bucket), { recursive: true }).catch(() => [])
    for (const { key, integrity } of await Promise.all(
      paths.filter(({ length }) => length > 2).map((path) => entryAt(join(index, bucket, path))),
    )) {
      const [, scope = "", name, version] = /\/(@[^/]+\/)?([^/]+)\/-\/\2-([^/]+)\.tgz$/.exec(String(key)) ?? []
      const [, algorithm, digest = ""] = /^(\w+)-(\S+)/.exec(String(integrity)) ?? []
      const place = Buffer.from(digest, "base64")
        .toString("hex")
        .replace(/(..)(..)/, "$1/$2/")
      if (version && algorithm)
        add(scope + name, version, () => readFileSync(join(cache, "content-v2", algorithm, place)))
    }
  }
}
