// The patterns of a .gitignore, for folders about which git cannot be asked.
import ignore, { type Ignore } from "ignore"

/** Whether one file's patterns ignore an absolute path with slashes. Undefined if none matches. */
export type IgnoreRule = (path: string, isFolder: boolean) => boolean | undefined

/** Parses the patterns of one file. `folder` is where they begin, with slashes. */
export function parseIgnoreRules(text: string, folder: string): IgnoreRule {
  const prefix = folder.replace(/\/?$/, "/")
  const byDepth = new Map<number, Ignore>()

  return (path, isFolder) => {
    if (!path.startsWith(prefix) || path === prefix) return undefined
    const name = path.slice(prefix.length)
    const depth = name.split("/").length - 1
    const matcher = byDepth.get(depth) ?? matcherAt(depth, text)
    byDepth.set(depth, matcher)

    const { ignored, unignored } = matcher.test(isFolder ? `${name}/` : name)
    return ignored || unignored ? ignored : undefined
  }
}

/**
 * The matcher for paths at a depth. The package also ignores everything below an ignored folder, but another file may
 * include that folder again, so parents are exempt.
 */
function matcherAt(depth: number, text: string): Ignore {
  const parents = Array.from({ length: depth }, (_, level) => `!/${"*/".repeat(level + 1)}`)
  return ignore({ ignorecase: false, allowRelativePaths: true }).add(text).add(parents)
}

/**
 * Whether a path is ignored. The last file with a matching pattern decides. The caller does not look into an ignored
 * folder.
 */
export const isIgnored = (files: ReadonlyArray<IgnoreRule>, path: string, isFolder: boolean): boolean =>
  files.reduce((before, rules) => rules(path, isFolder) ?? before, false)
