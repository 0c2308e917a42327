/** What was assumed, as statements such as "secret key exists". Those about one subject are in one group. */
export type Assumptions = ReadonlyArray<ReadonlyArray<string>>

/** One line for each group of assumptions. */
export const assumptionLines = (groups: Assumptions): ReadonlyArray<string> =>
  groups.flatMap((group) => (group.length === 0 ? [] : `Assumed: ${group.join("; ")}`))

/** A list with one statement about all the names, such as "a and b exist". The list is empty if there are no names. */
export function statement(names: ReadonlyArray<string>, ofOne: string, ofMany = ofOne): ReadonlyArray<string> {
  if (names.length <= 1) return names.map((name) => `${name} ${ofOne}`)
  return [`${names.slice(0, -1).join(", ")} and ${names.at(-1)} ${ofMany}`]
}
