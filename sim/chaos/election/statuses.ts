// The status of each node, as a line in the report of a failure.
import { inspect, isDeepStrictEqual } from "node:util"
import { counted } from "../../../core/counted.ts"
import { shownLine } from "../../../core/shown-text.ts"
import type { NodeStatus } from "./spec.ts"

type List = ReadonlyArray<unknown>

/** A longer list is cut to `window_items`. */
const whole_items_max = 8
const window_items = 4

const unlimited = Number.POSITIVE_INFINITY

/** The first index at which two lists have different items, or else at which the shortest one that has any ends. */
function firstDifference(lists: ReadonlyArray<List>): number {
  const [longest = [], ...others] = lists.filter(({ length }) => length > 0).sort((a, b) => b.length - a.length)
  const differs = (item: unknown, i: number): boolean =>
    others.some((other) => i < other.length && !isDeepStrictEqual(other[i], item))
  const index = longest.findIndex(differs)
  return index >= 0 ? index : (others.at(-1) ?? longest).length
}

const gapOf = (count: number): List => (count > 0 ? [{ [inspect.custom]: () => `... ${counted(count, "item")}` }] : [])

/** Cuts a long list to where it differs from the same field of other nodes. Their logs mostly begin alike. */
function cutList(list: List, all: ReadonlyArray<List>): List {
  if (list.length <= whole_items_max) return list
  const start = Math.max(0, Math.min(firstDifference(all), list.length) - 1)
  const end = start + window_items
  return [...gapOf(start), ...list.slice(start, end), ...gapOf(list.length - end)]
}

/** Describes one of the statuses in `all`. */
export function describeStatus(status: NodeStatus, all: ReadonlyArray<NodeStatus>, showsAll: boolean): string {
  const fields = Object.entries(status).flatMap(([name, value]) => {
    if (name === "term" && value === undefined) return []
    if (showsAll || !Array.isArray(value)) return [[name, value]]
    return [[name, cutList(value, all.map((other) => other[name]).filter(Array.isArray))]]
  })
  const limits = showsAll
    ? { depth: 8, maxArrayLength: unlimited, maxStringLength: unlimited }
    : { depth: 3, maxArrayLength: whole_items_max, maxStringLength: 100 }
  return shownLine(inspect(Object.fromEntries(fields), { ...limits, breakLength: unlimited, compact: true }))
}
