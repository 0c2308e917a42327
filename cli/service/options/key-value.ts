/** Splits `key=value`. The value is empty without a "=". */
export function cut(text: string, separator = "="): readonly [key: string, value: string] {
  const at = text.indexOf(separator)
  return at < 0 ? [text, ""] : [text.slice(0, at), text.slice(at + separator.length)]
}

/** An object from `key=value` texts. The last occurrence wins. */
export const toMap = (texts: ReadonlyArray<string>): Record<string, string> =>
  Object.fromEntries(texts.map((text) => cut(text)))

/** Splits comma-separated fields, which can be quoted (CSV, RFC 4180). */
export function csvFields(text: string): ReadonlyArray<string> {
  return [...text.matchAll(/(?:^|,)(?:"((?:[^"]|"")*)"|([^,]*))/g)].map(
    (match) => match[1]?.replaceAll('""', '"') ?? match[2] ?? "",
  )
}

/** Whether an option uses the long syntax `key=value,key=value`. */
export const isLongSyntax = (text: string): boolean => /\w+=\w+(,\w+=\w+)*/.test(text)

type Present<A> = { [K in keyof A]?: Exclude<A[K], undefined> }

/** Removes empty values: undefined, "", 0, false, [] and {}. */
export function omitEmpty<A extends object>(fields: A): Present<A> {
  const kept = Object.entries(fields).filter(([, value]) => !isEmpty(value))
  // The remaining entries are A's own, so the object has A's types.
  return Object.fromEntries(kept) as Present<A>
}

/** Removes empty lists, which the API represents by missing fields. */
export function omitEmptyLists<A extends object>(fields: A): A {
  const kept = Object.entries(fields).filter(([, value]) => !Array.isArray(value) || value.length > 0)
  // Lists are optional wherever they are edited, so the result is still an A.
  return Object.fromEntries(kept) as A
}

const isEmpty = (value: unknown): boolean =>
  value === undefined ||
  value === "" ||
  value === 0 ||
  value === false ||
  (typeof value === "object" && value !== null && Object.keys(value).length === 0)
