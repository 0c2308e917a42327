import * as Result from "effect/Result"
import { cleanPath } from "../../core/go/path.ts"
import { type PortMapping, parsePorts } from "../../core/go/ports.ts"
import type { Field, MappingNode, Node } from "../document.ts"
import { Float } from "../document.ts"
import { goText } from "../scalar-text.ts"
import { parseVolume } from "../stack/volumes.ts"
import { asMapping, nullOf, startedOf } from "./merge.ts"
import {
  changeField,
  child,
  has,
  itemsOf,
  mapFields,
  mappingNode,
  mappingOf,
  scalarNode,
  sequenceNode,
  textOf,
  withField,
} from "./nodes.ts"

/* Expands every short syntax of the Compose Specification. Defaults come later (defaults.ts). */

export interface Note {
  readonly message: string
  readonly node: Node
}

/** Collects errors and warnings of the pipeline. */
export interface Notes {
  /** Set if variables were not interpolated. Whatever cannot be parsed then stays as it is. */
  readonly lenient?: boolean
  readonly errors: Array<Note>
  readonly warnings: Array<string>
}

/** Expands a short syntax to the long one. */
export type Expand = (node: Node, notes: Notes, path: string) => Node

export const toList: Expand = (node) => (textOf(node) === undefined ? node : sequenceNode(node.at, [node]))

/** Expands a string to a mapping with this one key. */
export const shortFor =
  (key: string) =>
  (node: Node): Node => {
    const text = textOf(node)
    return text === undefined ? node : mappingOf(node.at, { [key]: text })
  }

export const names: Expand = (node) => (node.kind === "sequence" ? asMapping(node, nullOf) : node)

export const dependsOn: Expand = (node) => {
  if (node.kind === "sequence") return asMapping(node, startedOf)
  if (node.kind !== "mapping") return node
  return mapFields(node, (one) => {
    if (one.kind !== "mapping") return one
    const conditioned = has(one, "condition") ? one : withField(one, "condition", scalarNode(one.at, "service_started"))
    return has(conditioned, "required") ? conditioned : withField(conditioned, "required", scalarNode(one.at, true))
  })
}

const oneEnvFile = (node: Node): Node => {
  const path = textOf(node)
  if (path !== undefined) return mappingOf(node.at, { path, required: true })
  return node.kind === "mapping" && !has(node, "required")
    ? withField(node, "required", scalarNode(node.at, true))
    : node
}

export const envFile: Expand = (node) =>
  sequenceNode(node.at, (node.kind === "sequence" ? node.items : [node]).map(oneEnvFile))

export const gpus: Expand = (node) =>
  textOf(node) === undefined ? node : sequenceNode(node.at, [mappingOf(node.at, { count: "all" })])

export const device: Expand = (node, notes) => {
  const text = textOf(node)
  if (text === undefined) return node
  const [source = "", target = source, permissions = "rwm", ...more] = text.split(":")
  if (more.length > 0) {
    notes.errors.push({ message: `confusing device mapping, please use long syntax: ${text}`, node })
  }
  return mappingOf(node.at, { source, target: target === "" ? source : target, permissions })
}

/** Converts `[k=v]` to a mapping. An entry without a value is an error. */
export const keyValues: Expand = (node, notes, path) => {
  if (node.kind !== "sequence") return node
  const fields = node.items.map((item): [string, Field] => {
    const text = goText(item)
    const cut = text.indexOf("=")
    if (cut < 0) notes.errors.push({ message: `${path}: invalid value ${text}, expected key=value`, node: item })
    return [cut < 0 ? text : text.slice(0, cut), { keyAt: item.at, node: scalarNode(item.at, text.slice(cut + 1)) }]
  })
  return mappingNode(node.at, new Map(fields))
}

export const ssh: Expand = (node, notes) => {
  if (node.kind !== "sequence") return node
  const fields = node.items.map((item): [string, Field] => {
    const text = goText(item)
    const cut = text.indexOf("=")
    if (cut < 0 && text !== "default") notes.errors.push({ message: `invalid ssh key "${text}"`, node: item })
    const value = cut < 0 ? null : text.slice(cut + 1)
    return [cut < 0 ? text : text.slice(0, cut), { keyAt: item.at, node: scalarNode(item.at, value) }]
  })
  return mappingNode(node.at, new Map(fields))
}

export const toText: Expand = (node) => (textOf(node) === undefined ? scalarNode(node.at, goText(node)) : node)

/**
 * Expands a port's short syntax. Several host ports for one container port stay one entry, because the engine picks one
 * when the container starts.
 */
const shortPorts = (node: Node, notes: Notes, path: string): ReadonlyArray<Node> => {
  const text = goText(node)
  const parsed = parsePorts(text)
  // Unlike `docker stack`, Compose refuses an address with a zone.
  const zoned = Result.getOrUndefined(parsed)?.find(({ ip }) => ip.includes("%"))
  const wrong =
    node.kind === "scalar" && node.value instanceof Float
      ? `${path}: invalid type float64 for port`
      : zoned
        ? `invalid IP address: ${zoned.ip}`
        : Result.getOrUndefined(Result.flip(parsed))
  if (wrong !== undefined || Result.isFailure(parsed)) {
    notes.errors.push({ message: wrong ?? "", node })
    return []
  }
  const grouped = new Map<string, Array<PortMapping>>()
  for (const port of parsed.success) {
    const key = `${port.target}/${port.protocol}`
    grouped.set(key, [...(grouped.get(key) ?? []), port])
  }
  return [...grouped]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([, ports]) => {
      const [first] = ports
      const last = ports.at(-1)
      const published =
        first?.published === undefined
          ? undefined
          : ports.length > 1
            ? `${first.published}-${last?.published}`
            : String(first.published)
      return mappingOf(node.at, {
        mode: "ingress",
        ...(first === undefined || first.ip === "" ? {} : { host_ip: first.ip }),
        target: first?.target ?? 0,
        ...(published === undefined ? {} : { published }),
        protocol: first?.protocol ?? "tcp",
      })
    })
}

export const ports: Expand = (node, notes, path) =>
  sequenceNode(
    node.at,
    itemsOf(node).flatMap((item) => (item.kind === "mapping" ? [item] : shortPorts(item, notes, path))),
  )

/** Cleans a path within a container. */
const clean = (path: string): string => (path === "" ? path : cleanPath(path))

const shortVolume = (node: Node, text: string, notes: Notes): Node => {
  const parsed = parseVolume(text, true)
  if (Result.isFailure(parsed)) {
    notes.errors.push({ message: parsed.failure, node })
    return node
  }
  const volume = parsed.success
  const option = /:([^:]*)$/.exec(text)?.[1]?.split(",") ?? []
  const selinux = volume.source === undefined ? undefined : option.findLast((word) => word === "z" || word === "Z")
  const isBind = volume.type === "bind" || volume.bind !== undefined || selinux !== undefined
  let mount = mappingOf(node.at, {
    type: volume.type ?? "volume",
    ...(volume.source === undefined ? {} : { source: volume.source }),
    target: clean(volume.target ?? ""),
    ...(volume.read_only ? { read_only: true } : {}),
  })
  if (isBind) {
    const bind = mappingOf(node.at, {
      ...(selinux === undefined ? {} : { selinux }),
      ...(volume.bind?.propagation === undefined ? {} : { propagation: volume.bind.propagation }),
      ...(volume.type === "bind" ? { create_host_path: true } : {}),
    })
    mount = withField(mount, "bind", bind)
  }
  if (volume.volume !== undefined || (volume.type === "volume" && [...text].length > 2)) {
    mount = withField(mount, "volume", mappingOf(node.at, volume.volume?.nocopy ? { nocopy: true } : {}))
  }
  return mount
}

export const volume: Expand = (node, notes) => {
  const text = textOf(node)
  if (text !== undefined) return shortVolume(node, text, notes)
  if (node.kind !== "mapping") return node
  return changeField(node, "target", (target) => scalarNode(target.at, clean(goText(target))))
}

/** Expands the deprecated `external: {name: x}`. */
export const externalName: Expand = (node, notes, path) => {
  const external = child(node, "external")
  if (node.kind !== "mapping" || external?.kind !== "mapping") return node
  const outside = withField(node, "external", scalarNode(external.at, true))
  const name = child(external, "name")
  if (name === undefined) return outside
  notes.warnings.push(`${path}: external.name is deprecated. Please set name and external: true`)
  const own = textOf(child(node, "name"))
  if (own !== undefined && own !== textOf(name)) {
    notes.errors.push({ message: `${path}: name and external.name conflict; only use name`, node: name })
  }
  return withField(outside, "name", name)
}

/** Removes empty entries from each service's `dns`. */
export function withoutEmptyDns(root: MappingNode): MappingNode {
  return changeField(root, "services", (services) =>
    services.kind !== "mapping"
      ? services
      : mapFields(services, (one) =>
          one.kind !== "mapping" || !has(one, "dns")
            ? one
            : changeField(one, "dns", (dns) =>
                sequenceNode(
                  dns.at,
                  itemsOf(dns).filter((item) => goText(item) !== ""),
                ),
              ),
        ),
  )
}
