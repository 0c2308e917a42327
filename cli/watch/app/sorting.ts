import type { Item } from "./item.ts"
import type { Sorting } from "./state.ts"

type Keys<Row> = Readonly<Record<string, (row: Row) => string | number>>

const age = (timestamp = ""): number => -Date.parse(timestamp) || 0

/** The sort keys, in the order of the columns. */
const keys: { readonly [Type in Item["type"]]?: Keys<Extract<Item, { type: Type }>> } = {
  node: {
    name: ({ node }) => node.name,
    role: ({ node }) => (node.leader ? "leader" : node.role),
    state: ({ node }) => node.condition,
    CPU: ({ node }) => node.cpu?.share ?? -1,
    memory: ({ node }) => node.memory?.share ?? -1,
    tasks: ({ node }) => node.tasks.count,
  },
  service: {
    name: ({ service }) => service.name,
    replicas: ({ service }) => service.done,
    state: ({ service }) => service.condition.state,
    image: ({ service }) => service.image,
  },
  task: {
    name: ({ name }) => name,
    node: ({ host }) => host,
    desired: ({ task }) => task.DesiredState,
    state: ({ state }) => state,
    since: ({ task }) => age(task.Status.Timestamp),
  },
  resource: {
    name: ({ resource }) => resource.name,
    node: ({ resource }) => resource.node ?? "",
    age: ({ resource }) => age(resource.createdAt),
    "used by": ({ resource }) => resource.usedBy.join(),
  },
}

/** The columns that sort the largest first. */
const amounts = ["CPU", "memory", "tasks", "replicas"]

export const canBeSorted = (type: Item["type"]): boolean => type in keys

/**
 * Returns the sorting by the next column. After the last column it returns undefined, which means the list's usual
 * order.
 */
export function byNextColumn(type: Item["type"], present: Sorting | undefined): Sorting | undefined {
  const columns = Object.keys(keys[type] ?? {})
  const column = columns[present?.type === type ? columns.indexOf(present.column) + 1 : 0]
  return column === undefined ? undefined : { type, column, isDescending: amounts.includes(column) }
}

export const reversed = (type: Item["type"], present: Sorting | undefined): Sorting =>
  present?.type === type
    ? { ...present, isDescending: !present.isDescending }
    : { type, column: "name", isDescending: true }

/**
 * Pads numbers, so that web.2 comes before web.10 in a plain comparison, which is many times faster than a natural one.
 */
const comparable = (key: string | number): string | number =>
  typeof key === "number" ? key : key.replace(/\d+/g, (digits) => digits.padStart(12, "0"))

export function sorted(items: ReadonlyArray<Item>, sorting: Sorting | undefined): ReadonlyArray<Item> {
  const keyOf = sorting && (keys as Partial<Record<string, Keys<Item>>>)[sorting.type]?.[sorting.column]
  if (!keyOf) return items
  const sign = sorting.isDescending ? -1 : 1
  const rows = items
    .filter(({ type }) => type === sorting.type)
    .map((item) => ({ item, key: comparable(keyOf(item)) }))
    .sort((a, b) => sign * (Number(a.key > b.key) - Number(a.key < b.key)))
  let next = 0
  return items.map((item) => (item.type === sorting.type ? (rows[next++]?.item ?? item) : item))
}
