import { atLeast } from "../../api-version.ts"
import { type GoType, isEmpty } from "./types.ts"

/* Print order, lists of members and API levels, derived from the tables of Go types. */

/** A value with its members in the order in which Go prints them, and maps sorted. Unknown members come last. */
export function ordered(value: unknown, { shape }: GoType<unknown>): unknown {
  if (typeof value !== "object" || value === null) return value
  if (Array.isArray(value)) return shape.of === "list" ? value.map((item) => ordered(item, shape.item)) : value
  if (shape.of === "texts") return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
  if (shape.of !== "struct") return value
  const given = new Map<string, unknown>(Object.entries(value))
  const known = Object.entries(shape.members).flatMap(([name, type]) =>
    given.has(name) ? [[name, ordered(given.get(name), type)]] : [],
  )
  return Object.fromEntries([...known, ...[...given].filter(([name]) => !Object.hasOwn(shape.members, name))])
}

type Member = readonly [name: string, type: GoType<unknown>]

/** The members of a struct that the API has. */
const membersOf = ({ shape }: GoType<unknown>): ReadonlyArray<Member> =>
  shape.of === "struct" ? Object.entries(shape.members).filter(([, type]) => !type.own) : []

/** The members of a struct at every depth. */
export const membersWithin = (type: GoType<unknown>): ReadonlyArray<Member> =>
  type.shape.of === "list"
    ? membersWithin(type.shape.item)
    : membersOf(type).flatMap((member) => [member, ...membersWithin(member[1])])

/** The members that are set in a value, and that an engine of this API level drops. */
export function membersBeyond(level: string, value: unknown, type: GoType<unknown>): ReadonlyArray<Member> {
  if (typeof value !== "object" || value === null) return []
  const { shape } = type
  if (shape.of === "list") return Object.values(value).flatMap((item) => membersBeyond(level, item, shape.item))
  return membersOf(type).flatMap(([name, member]): ReadonlyArray<Member> => {
    const given: unknown = Reflect.get(value, name)
    if (atLeast(level, member.since ?? level)) return membersBeyond(level, given, member)
    return (member.explicit ? given === undefined : isEmpty(given)) ? [] : [[name, member]]
  })
}

/** Paths of the members of a value that its type does not have under exactly that name. */
export function unknownMembers(value: unknown, { shape }: GoType<unknown>, path = ""): ReadonlyArray<string> {
  if (typeof value !== "object" || value === null) return []
  if (shape.of === "list") return Object.values(value).flatMap((item) => unknownMembers(item, shape.item, path))
  if (shape.of !== "struct") return []
  return Object.entries(value).flatMap(([name, member]) => {
    const type = Object.hasOwn(shape.members, name) ? shape.members[name] : undefined
    if (type === undefined) return member === undefined ? [] : [`${path}${name}`]
    return unknownMembers(member, type, `${path}${name}.`)
  })
}
