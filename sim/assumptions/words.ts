/** What was assumed, as statements such as "secret key exists". Those about one subject are in one group. */
export type Assumptions = ReadonlyArray<ReadonlyArray<string>>

/** One line for each group of assumptions. */
export const assumptionLines = (groups: Assumptions): ReadonlyArray<string> =>
  groups.flatMap((group) => (group.length === 0 ? [] : `Assumed: ${group.join("; ")}`))

/** All the names, as in "a, b and c". No list of assumptions is cut short, because it says what a real cluster needs. */
export const inWords = (names: ReadonlyArray<string>): string =>
  names.length <= 1 ? (names[0] ?? "") : `${names.slice(0, -1).join(", ")} and ${names.at(-1)}`

/** A list with one statement about all the names, such as "a and b exist". The list is empty if there are no names. */
export const statement = (names: ReadonlyArray<string>, ofOne: string, ofMany = ofOne): ReadonlyArray<string> =>
  names.length === 0 ? [] : [`${inWords(names)} ${names.length === 1 ? ofOne : ofMany}`]
