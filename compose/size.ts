import { expandedText_max } from "./parse/tree.ts"

/** The length of all strings in a value. One that is shared counts each time, as it does when it is printed. */
function textLengthOf(value: unknown): number {
  if (typeof value === "string") return value.length
  if (typeof value !== "object" || value === null) return 0
  let length = 0
  for (const part of value instanceof Map ? value : Object.values(value)) length += textLengthOf(part)
  return length
}

/** The error for services that `extends` or `env_file` have made too large, by repeating a text in each. */
export const sizeError = (services: ReadonlyMap<string, unknown>): string | undefined =>
  textLengthOf(services) > expandedText_max
    ? `the services have more than ${expandedText_max / 2 ** 20} MiB of text`
    : undefined
