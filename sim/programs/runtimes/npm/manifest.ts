import type { ArchiveEntry } from "../../../../core/tar/tar.ts"
import type { FileSystem } from "../../../docker/files/file-system.ts"

/** What is used of a package.json. Texts are bytes as latin1. */
export interface Manifest {
  readonly name: string
  readonly version: string
  readonly main: string
  readonly scripts: ReadonlyMap<string, string>
  readonly bin: ReadonlyMap<string, string>
  /** Version ranges by name, with the peers that it needs. */
  readonly dependencies: ReadonlyMap<string, string>
  /** Those of its dependencies that yarn and older releases of npm leave to the project. */
  readonly peers: ReadonlySet<string>
  readonly devDependencies: ReadonlyMap<string, string>
}

export const fieldsOf = (value: unknown): Readonly<Record<string, unknown>> => Object(value)

const textsOf = (value: unknown): ReadonlyArray<readonly [string, string]> =>
  Object.entries(fieldsOf(value)).flatMap(([name, text]) => (typeof text === "string" ? [[name, text] as const] : []))

/** Undefined: it is no JSON. */
export function parseJson(text: string): Readonly<Record<string, unknown>> | undefined {
  try {
    return fieldsOf(JSON.parse(text.replace(/^\xef\xbb\xbf/, "")))
  } catch {
    return undefined
  }
}

export function parseManifest(text: string): Manifest | undefined {
  const json = parseJson(text)
  if (json === undefined) return undefined
  const { name = "", version = "", main = "index.js", bin } = Object.fromEntries(textsOf(json))
  const peers = textsOf(json.peerDependencies).filter(
    ([peer]) => !fieldsOf(fieldsOf(json.peerDependenciesMeta)[peer]).optional,
  )
  return {
    name,
    version,
    main,
    scripts: new Map(textsOf(json.scripts)),
    bin: new Map(bin ? [[name.replace(/^.*\//, ""), bin]] : textsOf(json.bin)),
    dependencies: new Map([...peers, ...textsOf(json.dependencies)]),
    peers: new Set(peers.flatMap(([peer]) => (fieldsOf(json.dependencies)[peer] === undefined ? peer : []))),
    devDependencies: new Map(textsOf(json.devDependencies)),
  }
}

/** "" where there is no file. */
export function textAt(files: FileSystem, path: string): string {
  const entry = files.find(path)
  return entry?.type === "file" ? entry.data : ""
}

export const readManifest = (files: FileSystem, folder: string): Manifest | undefined =>
  parseManifest(textAt(files, `${folder}/package.json`))

/** The versions in a folder's package-lock.json, by their folders within node_modules: "express", "express/node_modules/debug". */
export function readLayout(files: FileSystem, folder: string): ReadonlyMap<string, string> {
  const { packages, dependencies } = parseJson(textAt(files, `${folder}/package-lock.json`)) ?? {}
  // The first format nests its entries.
  const entries = Object.entries(fieldsOf(packages ?? dependencies))
  for (const [path, entry] of packages ? [] : entries)
    for (const [name, below] of Object.entries(fieldsOf(fieldsOf(entry).dependencies)))
      entries.push([`${path}/node_modules/${name}`, below])
  return new Map(
    textsOf(
      Object.fromEntries(
        entries.map(([path, entry]) => [path.replace(/^node_modules\//, ""), fieldsOf(entry).version]),
      ),
    ),
  )
}

/** "name@version" of all packages in a folder's package-lock.json. */
export const readLock = (files: FileSystem, folder: string): ReadonlySet<string> =>
  new Set(
    [...readLayout(files, folder)].map(([path, version]) => `${path.replace(/^.*node_modules\//, "")}@${version}`),
  )

export const isPackageName = (name: string): boolean => /^(@\w[\w.-]*\/)?\w[\w.-]*$/.test(name)

/** The name and the range of "express@4". */
export function parseSpec(spec: string): readonly [name: string, range: string] {
  const at = spec.indexOf("@", 1)
  return at < 0 ? [spec, "*"] : [spec.slice(0, at), spec.slice(at + 1)]
}

export interface Package {
  readonly manifest: Manifest
  /** By their paths within it. */
  readonly files: ReadonlyArray<ArchiveEntry>
}
