// Shortens what a large project would repeat. `drydock deploy --no-trunc` uses none of this.

import { listed } from "../../../core/counted.ts"

/** The most lines of one kind that are shown separately. More are folded into one. */
export const repeats_max = 3

const list_columns_max = 70

/** The names that fit, at least one, and the number of the others. */
export function foldedList(names: ReadonlyArray<string>): string {
  const whole = names.join(", ")
  if (whole.length <= list_columns_max || names.length <= 2) return whole
  let count = 1
  while (listed(names, count + 1).length <= list_columns_max) count++
  return listed(names, count)
}

/** Replaces many items of one kind by a summary, in the place of the first. An item without a kind stays. */
export function foldRepeats<A>(
  items: ReadonlyArray<A>,
  kindOf: (item: A) => string | undefined,
  summarize: (alike: ReadonlyArray<A>, first: A) => A,
): ReadonlyArray<A> {
  const kinds = items.map(kindOf)
  return items.flatMap((item, index) => {
    const kind = kinds[index]
    const alike = items.filter((_, other) => kinds[other] === kind)
    if (kind === undefined || alike.length <= repeats_max) return [item]
    return kinds.indexOf(kind) === index ? [summarize(alike, item)] : []
  })
}

/** Folds the warnings about unset variables, of which docker compose has one for each variable. */
export function foldUnsetVariables(warnings: ReadonlyArray<string>): ReadonlyArray<string> {
  const variableIn = (warning: string): string | undefined => /^The "(.*)" variable is not set\./.exec(warning)?.[1]
  return foldRepeats(
    warnings,
    (warning) => variableIn(warning) && "unset",
    (alike) => {
      const names = alike.flatMap((warning) => variableIn(warning) ?? [])
      return `${names.length} variables are not set, and are blank: ${foldedList(names)}`
    },
  )
}
