import { type Decoder, defined, type Extensions, extensionsOf, list, mapOf, orNone, struct } from "../decoder.ts"
import * as json from "../schema/shapes.ts"
import { shortFor } from "../spec/canonical.ts"
import { append, mapping, mergeExtensions, structure } from "../stack/merge.ts"
import { type AnyKey, type Attributes, Key, type Table } from "./key.ts"

/*
 * Builds keys that are made of other keys. Their schemas, decoders, types, merging and conversion follow from those of
 * their parts.
 */

export type Fields<T extends Table, In extends "stack" | "project"> = {
  readonly [K in keyof T as [T[K]["types"][In]] extends [never] ? never : K]?: T[K]["types"][In]
} & { readonly extensions?: Extensions }

/** Collects one attribute from each key of a table, by name. Keys without it are left out. */
const column = <A>(
  table: Table,
  pick: (key: Attributes<unknown, unknown>, name: string) => A | undefined,
): Record<string, A> => {
  const found: Record<string, A> = {}
  for (const [name, key] of Object.entries(table)) {
    const value = pick(key.attributes, name)
    if (value !== undefined) found[name] = value
  }
  return found
}

interface ObjectOptions {
  /** The dialects in which an empty object is the same as none. */
  readonly omitEmpty?: "stack" | "both"
  /**
   * Where a project's `x-` keys are kept. By default they are kept in the project, but not in a stack that is made from
   * it.
   */
  readonly extensions?: "nowhere" | "everywhere"
}

/**
 * A key whose value is an object with the keys of `table` and no others. Under the Compose Specification, `x-` keys are
 * allowed too.
 */
export function object<T extends Table>(
  table: T,
  { omitEmpty, extensions }: ObjectOptions = {},
): Key<Fields<T, "stack">, Fields<T, "project">> {
  const ofStack = struct(column(table, ({ stack }) => stack?.decode))
  const ofSpec = struct(column(table, ({ spec }) => spec?.decode))
  const key: AnyKey = new Key<Record<string, unknown>, Record<string, unknown>>({
    inner: table,
    stack: {
      schema: (minor) => json.object(column(table, ({ stack }) => stack?.schema(minor))),
      decode: omitEmpty ? (cursor) => orNone(ofStack(cursor)) : ofStack,
      merge: structure({ ...column(table, ({ stack }) => stack), extensions: { merge: mergeExtensions } }),
    },
    spec: {
      schema: json.extensible(json.object(column(table, ({ spec }) => spec?.schema))),
      decode: (cursor) => {
        const known = ofSpec(cursor)
        const own = extensions === "nowhere" ? undefined : extensionsOf(cursor.node)
        const all = own ? { ...known, extensions: own } : known
        return omitEmpty === "both" ? orNone(all) : all
      },
    },
    toStack: (value) =>
      defined({
        ...column(table, ({ toStack }, name) => (value[name] === undefined ? undefined : toStack?.(value[name]))),
        extensions: extensions === "everywhere" ? value.extensions : undefined,
      }),
  })
  // The cast is needed, because the compiler cannot infer that each field comes from the key of the same name.
  return key as Key<Fields<T, "stack">, Fields<T, "project">>
}

/** The decoder of a key in stack files, for the decoder of a short syntax to fall back on. */
export const stackDecoder = <S>({ attributes }: Key<S, unknown>): Decoder<S> =>
  attributes.stack?.decode ?? (() => undefined)

export const specDecoder = <P>({ attributes }: Key<unknown, P>): Decoder<P> =>
  attributes.spec?.decode ?? (() => undefined)

export function listOf<S, P>(item: Key<S, P>): Key<ReadonlyArray<S>, ReadonlyArray<P>> {
  const { stack, spec, toStack } = item.attributes
  return new Key<ReadonlyArray<S>, ReadonlyArray<P>>({
    inner: { "[]": item },
    stack: stack && {
      schema: (minor) => json.listOf(stack.schema(minor) ?? {}),
      decode: list(stackDecoder(item)),
      merge: append,
    },
    spec: spec && { schema: json.listOf(spec.schema), decode: list(specDecoder(item)) },
    toStack: (items) => items.flatMap((one) => toStack?.(one) ?? []),
  })
}

/** A mapping from user-chosen names, which must match the pattern, to values. A name without a value gets `empty`. */
export function byName<S, P, E>(
  value: Key<S, P>,
  empty: E,
  pattern = "^[a-zA-Z0-9._-]+$",
): Key<ReadonlyMap<string, S | E>, ReadonlyMap<string, P | E>> {
  const { stack, spec, toStack } = value.attributes
  const schemaOf = (schema: json.Schema = {}) => json.closed(json.mappingOf(schema, pattern))
  return new Key<ReadonlyMap<string, S | E>, ReadonlyMap<string, P | E>>({
    inner: { "*": value },
    stack: stack && {
      schema: (minor) => schemaOf(stack.schema(minor)),
      decode: mapOf(stackDecoder(value), empty),
      merge: mapping,
    },
    spec: spec && { schema: schemaOf(spec.schema), decode: mapOf(specDecoder(value), empty) },
    toStack: (values) =>
      new Map([...values].map(([name, one]) => [name, one === empty ? empty : (toStack?.(one as P) ?? empty)])),
  })
}

/** A key that has a different type in each dialect. */
export const byDialect = <S, P>(
  stack: Key<S, unknown>,
  spec: Key<unknown, P>,
  toStack?: (value: P) => S | undefined,
): Key<S, P> =>
  new Key<S, P>({
    stack: stack.attributes.stack,
    spec: spec.attributes.spec,
    inner: spec.attributes.inner ?? {},
    ...(toStack && { toStack }),
  })

/** An object with a short syntax: a string stands for the value of its key `name`. */
export const textOr = <S, P>(name: keyof P & string, long: Key<S, P>): Key<S, P> =>
  long
    .schema(json.orText)
    .stack({ decode: (cursor) => stackDecoder(long)({ ...cursor, node: shortFor(name)(cursor.node) }) })
    .spec({ expand: shortFor(name) })

/** An object's fields in the order of its table, others last. Undefined ones are left out. */
export const inOrder = <T extends object>(
  { attributes }: AnyKey,
  value: { readonly [K in keyof T]?: T[K] | undefined },
): T => defined<T>({ ...column(attributes.inner ?? {}, (_, name) => Reflect.get(value, name)), ...value })
