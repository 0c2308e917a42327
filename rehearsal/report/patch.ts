import { structuredPatch } from "diff"
import { isMap, isScalar, type YAMLMap } from "yaml"
import { joined } from "../../core/counted.ts"
import { shellWord } from "../../core/shell-word.ts"
import { parseYaml } from "../stack/locate.ts"
import { withoutPasswords } from "./file-passwords.ts"

/** The services and the other top-level keys of a file, each with its first line. */
function ownersIn(text: string): ReadonlyArray<{ readonly name: string; readonly line: number }> {
  const entries = (map: unknown): YAMLMap["items"] => (isMap(map) ? map.items : [])
  return entries(parseYaml(text).contents)
    .flatMap((pair) => (isScalar(pair.key) && pair.key.value === "services" ? entries(pair.value) : pair))
    .flatMap(({ key }) =>
      isScalar(key) ? { name: String(key.value), line: text.slice(0, key.range?.[0]).split("\n").length } : [],
    )
}

function hunksOf(before: string, after: string) {
  if (before === after) return []
  const [from, to] = [withoutPasswords(before), withoutPasswords(after)]
  const { hunks } = structuredPatch("", "", from, to, undefined, undefined, { context: 1 })
  const owners = ownersIn(after)
  return hunks.map(({ oldStart, newStart, lines }) => {
    const added = lines
      .filter((line) => /^[ +]/.test(line))
      .flatMap((line, i) => (line.startsWith("+") ? newStart + i : []))
    const names = new Set(added.flatMap((at) => owners.findLast(({ line }) => line <= at)?.name ?? []))
    return {
      place: `${[...names].join(", ")} (line ${oldStart})`,
      lines: lines.map((line) => line.trimEnd()).filter((line) => line !== ""),
    }
  })
}

/** The changes to a file, each under its service and line, and without its passwords. Empty if there are none. */
export const patchLines = (before: string, after: string): ReadonlyArray<string> =>
  hunksOf(before, after).flatMap(({ place, lines }) => [`@@ ${place} @@`, ...lines])

/** The most lines of a short patch. A longer one would push the findings off the screen. */
const lines_max = 40

/**
 * The difference between two texts, as patch lines that fit a screen. A change that is made in several places is shown
 * once, and of many changes only the first ones.
 */
export function shortPatch(before: string, after: string): ReadonlyArray<string> {
  const groups = new Map<string, { readonly at: Array<string>; readonly lines: ReadonlyArray<string> }>()
  for (const { place, lines } of hunksOf(before, after)) {
    const key = lines.filter((line) => !line.startsWith(" ")).join("\n")
    const group = groups.get(key) ?? { at: [], lines }
    group.at.push(place)
    groups.set(key, group)
  }
  const shown: Array<string> = []
  let left = 0
  for (const { at, lines } of groups.values()) {
    if (left > 0 || (shown.length > 0 && shown.length + lines.length >= lines_max)) left += at.length
    else shown.push(`@@ ${joined(at, "and")} @@`, ...lines)
  }
  // The first change is always included, and may exceed the limit by itself.
  const cut = shown.length - lines_max
  if (cut > 0) return [...shown.slice(0, lines_max), `... and ${cut} more lines`]
  return left === 0 ? shown : [...shown, `... and ${left} more ${left === 1 ? "place" : "places"}`]
}

export const labelCommand = ({ node, label }: { readonly node: string; readonly label: string }): string =>
  `docker node update --label-add ${shellWord(`${label}=true`)} ${shellWord(node)}`
