import * as Result from "effect/Result"
import { parseDuration } from "../../core/go/duration.ts"
import { duration, type GoType } from "../../core/go/json/types.ts"
import type { Ulimit } from "../../core/model/container-spec.ts"
import type { OptionalTexts, Whole } from "../decoder.ts"
import type { AnyKey, Key } from "../keys/key.ts"

/* Converts the values of a stack to those of the Engine API. */

/** Nanoseconds of a duration that has been validated before. */
export const nanoseconds = (text: string | undefined): number | undefined =>
  text === undefined ? undefined : Number(Result.getOrElse(parseDuration(text), () => 0n))

export const recordOf = (map: ReadonlyMap<string, string> | undefined): Readonly<Record<string, string>> =>
  Object.fromEntries([...(map ?? [])].sort(([a], [b]) => (a < b ? -1 : 1)))

type Limit = Whole | { readonly soft?: Whole; readonly hard?: Whole } | null

export const convertUlimits = (source: ReadonlyMap<string, Limit> | undefined): ReadonlyArray<Ulimit> | undefined =>
  source &&
  [...source]
    .map(([Name, limit]) =>
      typeof limit === "object" && limit !== null
        ? { Name, Soft: Number(limit.soft ?? 0), Hard: Number(limit.hard ?? 0) }
        : { Name, Soft: Number(limit), Hard: Number(limit) },
    )
    .sort((a, b) => (a.Name < b.Name ? -1 : 1))

export const convertEnvironment = (source: OptionalTexts | undefined): ReadonlyArray<string> | undefined =>
  source && [...source].map(([name, value]) => (value === null ? name : `${name}=${value}`)).sort()

/** Converts `host:ip` to a line of a hosts file. */
export const hostsLine = (entry: string): string => {
  const cut = entry.indexOf(":")
  return `${entry.slice(cut + 1)} ${entry.slice(0, cut)}`
}

/** Converts an object's keys to the members of an API type that they set (see `Key.to`), in Go's order. */
export function convertKeys<S extends object, A>(
  object: Key<S, unknown>,
  value: S | undefined,
  type: GoType<A>,
): Partial<A> {
  // The cast is safe, because `Key.to` takes only members of A, and each is converted by its type.
  return convert(object, value ?? {}, type) as Partial<A>
}

/** Converts one value by its API type. Enumerated words are passed on unchecked, because the manager validates them. */
function convert(key: AnyKey | undefined, value: unknown, { name, shape }: GoType<unknown>): unknown {
  const inner = key?.attributes.inner ?? {}
  if (shape.of === "number") return name === duration.name ? nanoseconds(String(value)) : Number(value)
  if (value instanceof Map) return value.size === 0 ? undefined : recordOf(value)
  if (shape.of === "list") return [value].flat().map((item) => convert(inner["[]"], item, shape.item))
  if (shape.of !== "struct") return value
  const members = new Map<string, unknown>()
  for (const [field, given] of Object.entries(value ?? {})) {
    const target = inner[field]?.attributes.target
    // Compare shapes by identity, because a pointer to a type shares that type's shape.
    const type = target?.type.shape === shape ? shape.members[target.member] : undefined
    if (target && type)
      members.set(target.member, target.convert ? target.convert(given) : convert(inner[field], given, type))
  }
  return Object.fromEntries(
    Object.keys(shape.members).flatMap((member) =>
      members.get(member) === undefined ? [] : [[member, members.get(member)]],
    ),
  )
}
