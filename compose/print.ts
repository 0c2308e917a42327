import { yamlKeyOrder } from "../core/go/natural-order.ts"
import type { StackConfig } from "./config.ts"
import type { Extensions, Plain } from "./decoder.ts"
import type { Dialect, Scalar } from "./document.ts"
import { json } from "./print/json.ts"
import { isList, isScalar, type Printable, printScalar, printText } from "./print/scalar.ts"
import { printedPort } from "./stack/ports.ts"

export const byName = (map: ReadonlyMap<string, Plain>): ReadonlyArray<[string, Printable]> =>
  [...map].sort(([a], [b]) => yamlKeyOrder(a, b))

/** The entries in print order. Maps are sorted, and objects keep their order, with the `x-` keys at the end. */
const entriesOf = (value: ReadonlyMap<string, Printable> | { readonly [key: string]: Printable }) => {
  if (value instanceof Map) return [...value].sort(([a], [b]) => yamlKeyOrder(a, b))
  const own = Object.entries(value).filter(
    ([key, inner]) => key !== "extensions" && !(inner instanceof Map && inner.size === 0),
  )
  const extensions = (value as { readonly extensions?: Extensions }).extensions
  return extensions === undefined ? own : [...own, ...byName(extensions)]
}

const printList = (items: ReadonlyArray<Printable>, indent: string, dialect: Dialect): string =>
  items
    .map((item) => (isScalar(item) || isList(item) ? item : (printedPort(item as object) ?? item)))
    .map((item) => {
      if (isScalar(item)) return `${indent}- ${printScalar(item, `${indent}  `, dialect)}\n`
      const block = printBlock(item, `${indent}  `, dialect)
      return block.startsWith(" ") ? `${indent}- ${block.slice(indent.length + 2)}` : `${indent}- ${block}`
    })
    .join("")

/** Prints a list or mapping on lines of its own, or `{}` or `[]` with a line break if it is empty. */
const printBlock = (value: Exclude<Printable, Scalar>, indent: string, dialect: Dialect): string => {
  if (isList(value)) return value.length === 0 ? "[]\n" : printList(value, indent, dialect)
  const entries = entriesOf(value)
  if (entries.length === 0) return "{}\n"
  return entries.map(([key, inner]) => printEntry(key, inner, indent, dialect)).join("")
}

export const printEntry = (key: string, value: Printable, indent: string, dialect: Dialect = "swarm"): string => {
  const head = `${indent}${printText(key, indent, dialect, true)}:`
  if (isScalar(value)) return `${head} ${printScalar(value, `${indent}  `, dialect)}\n`
  const block = printBlock(value, `${indent}  `, dialect)
  return block.startsWith("{}") || block.startsWith("[]") ? `${head} ${block}` : `${head}\n${block}`
}

/** Output of `docker stack config`. */
export const configYaml = (config: StackConfig): string => {
  const section = (name: string, map: ReadonlyMap<string, Printable>): string =>
    map.size === 0 ? "" : printEntry(name, map, "")
  return [
    `version: ${JSON.stringify(config.version)}\n`,
    printEntry("services", asPrintable(config.services), ""),
    section("networks", asPrintable(config.networks)),
    section("volumes", asPrintable(config.volumes)),
    section("secrets", asPrintable(config.secrets)),
    section("configs", asPrintable(config.configs)),
    ...byName(config.extensions).map(([key, value]) => printEntry(key, value, "")),
  ].join("")
}

/**
 * Casts a section of the configuration to a printable type. The cast is needed because interfaces have no index
 * signature.
 */
export const asPrintable = <T extends object>(map: ReadonlyMap<string, T>): ReadonlyMap<string, Printable> =>
  map as ReadonlyMap<string, object> as ReadonlyMap<string, Printable>

/** The configuration as JSON. */
export const configJson = (config: StackConfig): string => {
  const { version, extensions, ...sections } = config
  const entries: ReadonlyArray<readonly [string, Printable]> = [
    ["version", version],
    ...Object.entries(sections).flatMap(([name, map]) =>
      map.size === 0 && name !== "services" ? [] : [[name, asPrintable<object>(map)] as const],
    ),
  ]
  const root: { readonly [key: string]: Printable } = { ...Object.fromEntries(entries), extensions }
  return `${json(root, { indent: "  ", extended: true })}\n`
}
