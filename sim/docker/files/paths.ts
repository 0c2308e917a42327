import { partsOf } from "../../../core/files/entry.ts"

export const join = (path: string, name: string): string => `${path.endsWith("/") ? path : `${path}/`}${name}`

export const basename = (path: string): string => path.replace(/(.)\/+$/, "$1").replace(/^.*\/(?=.)/s, "")

export const dirname = (path: string): string => {
  const trimmed = path.replace(/(.)\/+$/, "$1")
  return trimmed.includes("/") ? trimmed.slice(0, trimmed.lastIndexOf("/")).replace(/\/+$/, "") || "/" : "."
}

/** The relative path from a folder to a path. Both are absolute and have no "..". */
export function relativePath(folder: string, path: string): string {
  const [from, to] = [partsOf(folder), partsOf(path)]
  let common = 0
  while (common < from.length && from[common] === to[common]) common++
  return [...from.slice(common).map(() => ".."), ...to.slice(common)].join("/") || "."
}

/**
 * The name of the program that a word starts. An option or URL that ends in a path, such as `--root=/host`, does not
 * count as a path.
 */
export const programName = (word: string): string => (/^-|[=:]/.test(word) ? word : word.replace(/^.*\//, ""))
