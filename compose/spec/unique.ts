import * as Result from "effect/Result"
import type { Node } from "../document.ts"
import { goText } from "../scalar-text.ts"
import { parseVolume } from "../stack/volumes.ts"
import { failureAt } from "./load-failure.ts"
import { child, textOf } from "./nodes.ts"

/** The identity of an item in a list. If two have the same, the later one replaces the earlier, at its position. */
export type Identity = (item: Node, path: string) => string

const field = (node: Node, key: string): string | undefined => {
  const value = child(node, key)
  return value === undefined ? undefined : goText(value)
}

const needed = (item: Node, key: string, missing: string): string => {
  const value = item.kind === "mapping" ? field(item, key) : ""
  if (value === undefined) throw failureAt("decode", missing, item)
  return value
}

const goTypes: Readonly<Record<string, string>> = { number: "int", boolean: "bool", object: "float64" }

export const byName: Identity = (item, path) => {
  const text = textOf(item)
  if (text !== undefined) return text.split("=")[0] ?? ""
  const type = item.kind === "scalar" ? (goTypes[typeof item.value] ?? "int") : "map[string]interface {}"
  throw failureAt("decode", `${path}: unexpected type ${type}`, item)
}
export const byText: Identity = (item) => goText(item)

export const byTarget: Identity = (item, path) => {
  const text = textOf(item)
  if (text === undefined) return needed(item, "target", `service volume ${path} is missing a mount target`)
  const parsed = parseVolume(text, true)
  return Result.isFailure(parsed) ? text : (parsed.success.target ?? "")
}

export const byDevice: Identity = (item, path) => {
  const text = textOf(item)
  if (text === undefined) return needed(item, "target", `service device ${path} is missing a mount target`)
  const parts = text.split(":")
  return parts[1] ?? parts[0] ?? ""
}

export const byFile =
  (folder: string): Identity =>
  (item) =>
    textOf(item) === undefined
      ? (field(item, "target") ?? `${folder}/${field(item, "source")}`)
      : `${folder}/${textOf(item)}`

export const byPath: Identity = (item, path) =>
  textOf(item) ?? needed(item, "path", `environment path attribute ${path} is missing`)

export const byPort: Identity = (item, path) => {
  if (item.kind !== "mapping") return goText(item)
  const host = field(item, "host_ip") ?? "0.0.0.0"
  const inside = needed(item, "target", `service ports ${path} is missing a target port`)
  return `${host}:${field(item, "published") ?? ""}:${inside}/${field(item, "protocol") ?? "tcp"}`
}
