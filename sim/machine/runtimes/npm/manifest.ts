import type { FileSystem } from "../../files/file-system.ts"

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
    ...{ name, version, main },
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

/** "name@version" of all packages in a folder's package-lock.json. */
export function readLock(files: FileSystem, folder: string): ReadonlySet<string> {
  const { packages, dependencies } = parseJson(textAt(files, `${folder}/package-lock.json`)) ?? {}
  const entries = Object.entries(fieldsOf(packages ?? dependencies))
  return new Set(
    entries.flatMap(([path, entry]) =>
      textsOf(entry).flatMap(([key, version]) =>
        key === "version" ? `${path.replace(/^.*node_modules\//, "")}@${version}` : [],
      ),
    ),
  )
}

export const isPackageName = (name: string): boolean => /^(@\w[\w.-]*\/)?\w[\w.-]*$/.test(name)

/** The name and the range of "express@4". */
export function parseSpec(spec: string): readonly [name: string, range: string] {
  const at = spec.indexOf("@", 1)
  return at < 0 ? [spec, "*"] : [spec.slice(0, at), spec.slice(at + 1)]
}
