import { structuredPatch } from "diff"
import { shellWord } from "../../core/shell-word.ts"
import { listed } from "../words.ts"

const hunksOf = (before: string, after: string) =>
  structuredPatch("", "", before, after, undefined, undefined, { context: 1 }).hunks.map(({ oldStart, lines }) => ({
    oldStart,
    // An empty line tells nobody where he is.
    lines: lines.map((line) => line.trimEnd()).filter((line) => line !== ""),
  }))

/** Changes of a file line by line, each part with its first line's number. Empty: there are none. */
export const patchLines = (before: string, after: string): ReadonlyArray<string> =>
  hunksOf(before, after).flatMap(({ oldStart, lines }) => [`@@ line ${oldStart} @@`, ...lines])

/** So many lines leave room on a screen for what was found. */
const lines_max = 40

/** The same for a screen: a change that is made in several places is shown once, and of many changes the first. */
export function shortPatch(before: string, after: string): ReadonlyArray<string> {
  const groups = new Map<string, { readonly at: Array<number>; readonly lines: ReadonlyArray<string> }>()
  for (const { oldStart, lines } of hunksOf(before, after)) {
    const key = lines.filter((line) => !line.startsWith(" ")).join("\n")
    const group = groups.get(key) ?? { at: [], lines }
    group.at.push(oldStart)
    groups.set(key, group)
  }
  const shown: Array<string> = []
  let left = 0
  for (const { at, lines } of groups.values()) {
    if (left > 0 || (shown.length > 0 && shown.length + lines.length >= lines_max)) left += at.length
    else shown.push(`@@ ${at.length > 1 ? "lines" : "line"} ${listed(at.map(String), "and")} @@`, ...lines)
  }
  // One change may be that long already.
  const cut = shown.length - lines_max
  if (cut > 0) return [...shown.slice(0, lines_max), `... and ${cut} more lines`]
  return left === 0 ? shown : [...shown, `... and ${left} more ${left === 1 ? "place" : "places"}`]
}

export const labelCommand = ({ node, label }: { readonly node: string; readonly label: string }): string =>
  `docker node update --label-add ${shellWord(`${label}=true`)} ${shellWord(node)}`
