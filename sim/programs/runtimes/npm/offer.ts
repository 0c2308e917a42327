/*
 * A simulated container cannot read this computer's packages: a replay on another one must go the same way. So they are looked for before a RUN,
 * or when a container is made, and given to the container as an input.
 */
import * as Effect from "effect/Effect"
import { file } from "../../../../core/files/entry.ts"
import { type ArchiveEntry, pack } from "../../../../core/tar/tar.ts"
import type { FileSystem } from "../../../docker/files/file-system.ts"
import { programHeader } from "../../../docker/files/image-files.ts"
import { isBuiltIn, isTool, replaced } from "./bundled.ts"
import { hostPackages, installedPackages } from "./host-packages.ts"
import { entriesOf, place } from "./install.ts"
import { parseSpec, readLayout, readLock, readManifest, textAt } from "./manifest.ts"
import { Resolver } from "./resolver.ts"

export { cacheFolder, offerFolder } from "./tarballs.ts"

const installation = /\b(?:(?:npm|pnpm|yarn)(?: +-\S+| +global)* +(?:install|ci|i|add|prune)|yarn)\b([^&|;\n]*)/g

export const installsPackages = (command: string): boolean => command.search(installation) >= 0

/** An archive (base64) of what a command may want to install; empty if this computer has none of it. */
export const offerFor = Effect.fnUntraced(function* (
  command: string,
  files: FileSystem,
  directory: string,
  below = "",
) {
  const [, named = "."] = /(?:\bcd|--prefix)[ =]+([^\s;&]+)/.exec(command) ?? []
  const project = named.startsWith("/") ? named : `${directory}/${named}`
  const { dependencies = [], devDependencies = [] } = readManifest(files, project) ?? {}
  const specs = [...command.matchAll(installation)].flatMap(
    ([, words = ""]) => words.match(/(?<=\s["']?)[\w@][^\s"']*/g) ?? [],
  )
  const wanted = new Map([...dependencies, ...devDependencies, ...specs.map(parseSpec)])
  const needed = [...wanted.keys()].filter((name) => !isBuiltIn(name) && !isTool(name) && !replaced.has(name))
  if (needed.length === 0) return ""
  const source = yield* Effect.promise(() => hostPackages(textAt(files, `${project}/package.json`)))
  const resolver = new Resolver(source, readLock(files, project), wanted, readLayout(files, project))
  for (const name of needed) {
    resolver.add(name)
    yield* Effect.yieldNow
  }
  const placed = new Set([...resolver.placed.values()].map(({ manifest }) => `${manifest.name}@${manifest.version}`))
  const tarballs = [...resolver.tarballs].filter(([key]) => placed.has(key))
  if (tarballs.length === 0) return ""
  return pack(
    tarballs.map(([key, data]) => [below + parseSpec(key).join("/"), file(Buffer.from(data).toString("latin1"))]),
  ).toString("base64")
})

/** An archive (base64) of a mounted project's node_modules, as far as a program can use it. `folder`: where the project is on this computer. */
export const installedIn = Effect.fnUntraced(function* (folder: string, files: FileSystem, project: string) {
  const { dependencies = [], devDependencies = [] } = readManifest(files, project) ?? {}
  const wanted = new Map([...dependencies, ...devDependencies])
  const source = yield* Effect.promise(() => installedPackages(folder))
  const resolver = new Resolver(source, readLock(files, project), wanted, readLayout(files, project))
  const entries: Array<ArchiveEntry> = []
  const lacking: Array<string> = []
  for (const [name, range] of wanted) {
    const origin = source(name).size > 0 ? place(resolver, name, range) : undefined
    if (origin === "built in") entries.push([`.bin/${name}`, file(programHeader, { mode: 0o755 })])
    if (origin === "tool" || origin === "nowhere") lacking.push(name)
    yield* Effect.yieldNow
  }
  if (lacking.length > 0) entries.push([".not-installed", file(`${lacking.join("\n")}\n`)])
  for (const [path, one] of resolver.placed) entries.push(...entriesOf(path, one))
  return entries.length === 0
    ? ""
    : pack(entries.map(([path, entry]) => [`node_modules/${path}`, entry])).toString("base64")
})
