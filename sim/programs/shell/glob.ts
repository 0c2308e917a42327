import type { FileSystem } from "../../docker/files/file-system.ts"
import { hasMagic, patternExpression } from "./pattern.ts"

const unquoted = (pattern: string): string => pattern.replace(/\\(.)/gs, "$1")

/** The paths that a pattern stands for, sorted; none when there is no such file. Relative ones are from `directory`. */
export function glob(files: FileSystem, directory: string, pattern: string, withHidden = false): ReadonlyArray<string> {
  const absolute = pattern.startsWith("/")
  let found = [absolute ? "/" : ""]
  const parts = pattern.split("/").filter((part) => part !== "")
  for (const [at, part] of parts.entries()) {
    const isLast = at === parts.length - 1
    found = found.flatMap((above) => {
      const join = (name: string): string => `${above}${name}${isLast ? "" : "/"}`
      const inFolder = (path: string): string => (absolute ? path : `${directory}/${path}`)
      if (!hasMagic(part)) return files.find(inFolder(join(unquoted(part))), false) ? [join(unquoted(part))] : []
      const folder = files.find(inFolder(above) || "/")
      if (folder?.type !== "folder") return []
      const expression = patternExpression(part)
      return [...folder.entries.keys()]
        .filter((name) => (withHidden || part.startsWith(".") || !name.startsWith(".")) && expression.test(name))
        .filter((name) => isLast || files.find(inFolder(join(name)))?.type === "folder")
        .map(join)
    })
  }
  if (!pattern.endsWith("/")) return found.sort()
  return found
    .flatMap((path) => (files.find(absolute ? path : `${directory}/${path}`)?.type === "folder" ? `${path}/` : []))
    .sort()
}
