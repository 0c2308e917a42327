/** "1 node", "2 nodes". */
export const counted = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? "" : "s"}`

/** "a, b, c and 4 more". */
export function listed(names: ReadonlyArray<string>, named_max = 3): string {
  const more = names.length - named_max
  return `${names.slice(0, named_max).join(", ")}${more > 0 ? ` and ${more} more` : ""}`
}
