// Recognizes an override file that was given without its base.

import * as Result from "effect/Result"
import { basename, dirname, join } from "../core/platform/path.ts"
import { mappingOf, type Node, nodeAt } from "./document.ts"
import { decodeText } from "./parse/text.ts"
import { parseAnyDialect, type SourceFile } from "./parse.ts"

/** The names of compose files, in the order of preference. */
export const usualNames = ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"]

/** The names that a file's base may have: its own without the last part, as stack.yml for stack.prod.yml, or a usual one. */
function baseNames(name: string): ReadonlyArray<string> {
  const stem = /^(.+)[._-][^._-]+\.ya?ml$/.exec(name)?.[1]
  const names = [...(stem ? [`${stem}.yml`, `${stem}.yaml`] : []), ...usualNames]
  return usualNames.includes(name) ? [] : names
}

/** The names that a list or a mapping in a service refers to. */
function namesIn(node: Node | undefined): ReadonlyArray<string> {
  if (node?.kind !== "sequence") return [...mappingOf(node).keys()]
  return node.items.flatMap((item) => {
    const name = nodeAt(item, ["source"]) ?? item
    return name.kind === "scalar" ? String(name.value).replace(/:.*/s, "") : []
  })
}

/** The keys of a service that refer to other objects, each with the section that defines those. */
const references = {
  depends_on: "services",
  networks: "networks",
  volumes: "volumes",
  secrets: "secrets",
  configs: "configs",
}

/** Whether `base` has an image, a service or another object that the files need, and lack. */
function suppliesAny(base: Node, roots: ReadonlyArray<Node>): boolean {
  const isSupplied = (...paths: ReadonlyArray<ReadonlyArray<string>>): boolean => {
    const isIn = (root: Node): boolean => paths.some((path) => nodeAt(root, path) !== undefined)
    return isIn(base) && !roots.some(isIn)
  }
  return roots
    .flatMap((root) => [...mappingOf(nodeAt(root, ["services"]))])
    .some(
      ([name, { node }]) =>
        isSupplied(...["image", "build", "extends"].map((key) => ["services", name, key])) ||
        Object.entries(references).some(([key, section]) =>
          namesIn(nodeAt(node, [key])).some((used) => used !== "default" && isSupplied([section, used])),
        ),
    )
}

/**
 * The message for files that lack what a file beside them supplies, or undefined if there is no such base. Use it in
 * place of their errors. `commandFor` gives the command that takes these paths.
 */
export function missingBaseError(
  files: ReadonlyArray<SourceFile>,
  read: (path: string) => Result.Result<Uint8Array, string>,
  commandFor: (paths: ReadonlyArray<string>) => string,
): string | undefined {
  const paths = files.map(({ path }) => path)
  const [first = "-"] = paths
  const roots = files.flatMap((file) => parseAnyDialect(file)?.root ?? [])
  // What an included file supplies is not known here.
  if (first === "-" || roots.length < files.length || roots.some((root) => nodeAt(root, ["include"]))) return undefined

  const base = baseNames(basename(first))
    .map((name) => join(dirname(first), name))
    .find((path) => {
      const bytes = paths.includes(path) ? undefined : Result.getOrUndefined(read(path))
      const root = bytes && parseAnyDialect({ path, text: decodeText(bytes) })?.root
      return root !== undefined && suppliesAny(root, roots)
    })
  return (
    base &&
    `${first} is an override file, and is not complete without ${base}. To use both: ${commandFor([base, ...paths])}`
  )
}
