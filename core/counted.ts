/** A count with its noun: "1 node", "2 nodes". */
export const counted = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? "" : "s"}`

/** Lists the first names, and counts the rest: "a, b, c and 4 more". */
export function listed(names: ReadonlyArray<string>, named_max = 3): string {
  const more = names.length - named_max
  return `${names.slice(0, named_max).join(", ")}${more > 0 ? ` and ${more} more` : ""}`
}

/** The longest list that `joined` shows whole. */
const joined_max = 8

/** A list as in a sentence: "a", "a or b", "a, b or c". A long one is cut short: "a, b, c, d, e, f, g and 23 more". */
export function joined(words: ReadonlyArray<string>, last: "and" | "or"): string {
  const shown = words.length > joined_max ? words.slice(0, joined_max - 1) : words.slice(0, -1)
  const rest = words.length > joined_max ? `${words.length - shown.length} more` : words.at(-1)
  return shown.length === 0 ? (rest ?? "") : `${shown.join(", ")} ${last} ${rest}`
}
