/*
 * A simulated container cannot read this computer's packages: a replay on another one must go the same way. So a build looks for them before a RUN,
 * and gives their tarballs to its container as an input.
 */
import * as Effect from "effect/Effect"
import { file } from "../../files/entry.ts"
import type { FileSystem } from "../../files/file-system.ts"
import { pack } from "../../files/tar.ts"
import { binary } from "../file-calls.ts"
import { hostPackages } from "./host-packages.ts"
import { parseSpec, readLock, readManifest, textAt } from "./manifest.ts"
import { isBuiltIn, isTool, type PackageSource, Resolver } from "./resolver.ts"

/** A volume of the container, so that no layer keeps the tarballs. */
export const offerFolder = "/dev/npm"

const installation = /\b(?:(?:npm|pnpm|yarn)(?: +-\S+| +global)* +(?:install|ci|i|add)|yarn)\b([^&|;\n]*)/g

export const installsPackages = (command: string): boolean => command.search(installation) >= 0

/** An archive (base64) of what a command may want to install; empty if this computer has none of it. */
export const offerFor = Effect.fnUntraced(function* (command: string, files: FileSystem, directory: string) {
  const [, named = "."] = /(?:\bcd|--prefix)[ =]+([^\s;&]+)/.exec(command) ?? []
  const project = named.startsWith("/") ? named : `${directory}/${named}`
  const { dependencies = [], devDependencies = [] } = readManifest(files, project) ?? {}
  const specs = [...command.matchAll(installation)].flatMap(
    ([, words = ""]) => words.match(/(?<=\s["']?)[\w@][^\s"']*/g) ?? [],
  )
  const wanted = new Map([...dependencies, ...devDependencies, ...specs.map(parseSpec)])
  const needed = [...wanted.keys()].filter((name) => !isBuiltIn(name) && !isTool(name))
  if (needed.length === 0) return ""
  const source = yield* Effect.promise(() => hostPackages(textAt(files, `${project}/package.json`)))
  const resolver = new Resolver(source, readLock(files, project), wanted)
  for (const name of needed) {
    resolver.add(name)
    yield* Effect.yieldNow
  }
  const placed = new Set([...resolver.placed.values()].map(({ manifest }) => `${manifest.name}@${manifest.version}`))
  const tarballs = [...resolver.tarballs].filter(([key]) => placed.has(key))
  if (tarballs.length === 0) return ""
  return pack(
    tarballs.map(([key, data]) => [parseSpec(key).join("/"), file(Buffer.from(data).toString("latin1"))]),
  ).toString("base64")
})

export const offered =
  (files: FileSystem): PackageSource =>
  (name) => {
    const folder = `${offerFolder}/${name}`
    const versions = files.find(folder)?.type === "folder" ? files.list(folder) : []
    return new Map(versions.map(([version]) => [version, () => binary(files.read(`${folder}/${version}`))]))
  }
