/** The shortest text that is matched against IDs. Shorter ones would match random IDs. */
const idPrefix_min = 6

/** In a filter, this word stands for the rows that need attention. The key f types it. */
export const faultyWord = "is:faulty"

/** Splits "a|b". An empty alternative is one that is still being typed, and "\|" is the character itself. */
function alternativesOf(text: string): ReadonlyArray<string> {
  const parts = text.split(/(?<!\\)\|/).map((part) => part.replaceAll("\\|", "|"))
  return (parts.length > 1 ? parts.map((part) => part.trim()) : parts).filter((part) => part !== "")
}

/**
 * Keeps the rows that contain one of the filter's texts and none of its exclusions, ignoring case. An example of a
 * filter is "error|fatal !timeout !GET /ping".
 */
export function matching<
  Row extends { readonly words: string; readonly searchedId?: string; readonly isFaulty?: boolean },
>(rows: ReadonlyArray<Row>, filter: string): ReadonlyArray<Row> {
  if (filter === "") return rows
  const [first = "", ...exclusions] = filter.toLowerCase().split(/(?:^| +)!(?!=)/)
  const wanted = alternativesOf(first)
  const unwanted = exclusions.flatMap((text) => alternativesOf(text.trim()))
  return rows.filter(({ words, searchedId, isFaulty }) => {
    const text = words.toLowerCase()
    const has = (part: string): boolean =>
      text.includes(part) ||
      (part === faultyWord && isFaulty === true) ||
      (part.length >= idPrefix_min && searchedId?.startsWith(part) === true)
    return (wanted.length === 0 || wanted.some(has)) && !unwanted.some(has)
  })
}
