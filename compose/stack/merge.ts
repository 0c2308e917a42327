import type { Extensions, OptionalTexts, Plain, Texts } from "../decoder.ts"

/*
 * Merges stack files from left to right as Docker does, after each was loaded on its own. By then an empty value is the
 * same as an absent one, so it never overrides.
 */

/** Merges two values of a field. If only one file has the field, its value is used. */
export type Merge<T> = (base: T, over: T) => T

/** Merges two durations: the later one wins, unless it is zero. */
export const optionalOverride = (base: string, over: string): string => (over === "0s" ? base : over)

/** Appends lists, keeping duplicates. */
export const append = <T>(base: ReadonlyArray<T>, over: ReadonlyArray<T>): ReadonlyArray<T> => [...base, ...over]

export const mapping = <T>(base: ReadonlyMap<string, T>, over: ReadonlyMap<string, T>): ReadonlyMap<string, T> =>
  new Map([...base, ...over])

/** Merges lists of objects by a key. The last one wins, and the result is sorted by key. */
export const byKey =
  <T, K extends string | number>(keyOf: (item: T) => K): Merge<ReadonlyArray<T>> =>
  (base, over) => {
    const kept = new Map<K, T>()
    for (const item of [...base, ...over]) kept.set(keyOf(item), item)
    return [...kept].sort(([a], [b]) => (a < b ? -1 : a > b ? 1 : 0)).map(([, item]) => item)
  }

/** Merges objects field by field, in the order of the rules. */
export const structure =
  (
    rules: Readonly<Record<string, { merge?(base: unknown, over: unknown): unknown }>>,
  ): Merge<Record<string, unknown>> =>
  (base, over) => {
    const merged: Record<string, unknown> = {}
    for (const [key, { merge }] of Object.entries(rules)) {
      const value = merge && key in base && key in over ? merge(base[key], over[key]) : (over[key] ?? base[key])
      if (value !== undefined) merged[key] = value
    }
    return merged
  }

/** Merges maps, and the values of a name that both have. */
export const mergeEntries =
  <T>(merge: Merge<T>): Merge<ReadonlyMap<string, T>> =>
  (base, over) => {
    const merged = new Map(base)
    for (const [name, value] of over) {
      const earlier = merged.get(name)
      merged.set(name, earlier === undefined ? value : merge(earlier, value))
    }
    return merged
  }

export const mergeEnvironment: Merge<OptionalTexts> = mergeEntries((base, over) => over || base)

interface Logging {
  readonly driver?: string
  readonly options?: Texts
}

/**
 * Merges `logging`. Options are joined if the drivers agree, or if one file names none. As in Docker, the later file's
 * options are lost if the base has none.
 */
export const mergeLogging = (base: Logging, over: Logging): Logging => {
  const joins = base.driver === over.driver || base.driver === undefined || over.driver === undefined
  if (!joins) return over
  const driver = base.driver ?? over.driver
  const options = base.options && new Map([...base.options, ...(over.options ?? [])])
  return { ...(driver === undefined ? {} : { driver }), ...(options === undefined ? {} : { options }) }
}

const isEmpty = (value: Plain): boolean =>
  value === null ||
  value === false ||
  value === "" ||
  value === 0 ||
  (Array.isArray(value) && value.length === 0) ||
  (value instanceof Map && value.size === 0)

const mergePlain = (base: Plain, over: Plain): Plain => {
  if (base instanceof Map && over instanceof Map) return mergeExtensions(base, over)
  if (Array.isArray(base) && Array.isArray(over)) return [...base, ...over]
  return isEmpty(over) ? base : over
}

/** Merges `x-` keys of a service: maps are merged deeply, lists appended, and empty values ignored. */
export const mergeExtensions: Merge<Extensions> = mergeEntries(mergePlain)
