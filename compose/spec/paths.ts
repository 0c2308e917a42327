import { absolutePath, isOnDrive } from "../../core/client-path.ts"
import { isWindowsAbsolute } from "../../core/go/path.ts"
import type { ClientPath } from "../../core/platform/path.ts"
import type { Node } from "../document.ts"
import type { Notes } from "./canonical.ts"
import { changeField, child, has, scalarNode, textOf } from "./nodes.ts"

export interface Base {
  /** The absolute directory against which relative paths are resolved. */
  readonly directory: ClientPath
  readonly home: ClientPath | undefined
}

/** Makes the paths in a value absolute. */
export type Resolve = (node: Node, base: Base, notes: Notes) => Node

const withHome = (path: string, { home }: Base): string =>
  path.startsWith("~") && home !== undefined ? absolutePath(home, `./${path.slice(1)}`) : path

const isRemote = (path: string): boolean =>
  path.includes("://") ||
  ["service:", "https://", "http://", "git://", "ssh://", "github.com/", "git@"].some((start) => path.startsWith(start))

const onText =
  (change: (path: string, base: Base) => string): Resolve =>
  (node, base) => {
    const path = textOf(node)
    return path === undefined ? node : scalarNode(node.at, change(path, base))
  }

export const absolute = onText((path, base) =>
  path === "" ? path : absolutePath(base.directory, withHome(path, base)),
)

export const context = onText((path, base) =>
  isRemote(path) ? path : absolutePath(base.directory, withHome(path, base)),
)

export const unixPath = onText((given, base) => {
  const path = withHome(given, base)
  return isWindowsAbsolute(path) && !isOnDrive(base.directory) ? path : absolutePath(base.directory, path)
})

/**
 * Resolves a host path, and remembers it as written. The first form is kept, because paths of included and extended
 * files are resolved more than once.
 */
const hostPath: Resolve = (node, base, notes) =>
  node.kind === "scalar" ? { ...unixPath(node, base, notes), written: node.written ?? node.value } : node

export const mount: Resolve = (node, base, notes) => {
  if (node.kind !== "mapping" || textOf(child(node, "type")) !== "bind") return node
  if (!has(node, "source")) {
    notes.errors.push({ message: 'invalid mount config for type "bind": field Source must not be empty', node })
    return node
  }
  return changeField(node, "source", (source) => hostPath(source, base, notes))
}

export const boundDevice: Resolve = (node, base, notes) => {
  if (node.kind !== "mapping" || textOf(child(node, "driver")) !== "local") return node
  return changeField(node, "driver_opts", (options) => {
    if (options.kind !== "mapping" || textOf(child(options, "o")) !== "bind") return options
    return changeField(options, "device", (device) => hostPath(device, base, notes))
  })
}
