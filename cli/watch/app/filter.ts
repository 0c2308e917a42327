/** Keeps the rows that have the filter's text and none of its exclusions, in any case: "error !timeout !GET /ping". */
export function matching<Row extends { readonly words: string }>(
  rows: ReadonlyArray<Row>,
  filter: string,
): ReadonlyArray<Row> {
  if (filter === "") return rows
  const [wanted = "", ...exclusions] = filter.toLowerCase().split(/(?:^| +)!(?!=)/)
  // A lone "!" is an exclusion that is still being typed.
  const unwanted = exclusions.map((text) => text.trim()).filter((text) => text !== "")
  return rows.filter(({ words }) => {
    const text = words.toLowerCase()
    return text.includes(wanted) && !unwanted.some((part) => text.includes(part))
  })
}
