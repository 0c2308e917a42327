import { operate } from "./operators.ts"
import { described, entriesOf, isList, isTrue, JqError, type Json, memberAt, withMember } from "./values.ts"

/** A value, and where it is in the input if it is a part of that. */
export interface Item {
  readonly value: Json
  readonly path?: ReadonlyArray<Json> | undefined
}

/** Variables as "$name", functions as "name/arity". */
export interface Scope {
  readonly names: ReadonlyMap<string, Callable>
  /** Errors: RangeError, when the program has done too much. */
  readonly spend: () => void
}

export type Filter = (input: Item, scope: Scope) => Iterable<Item>
export type Callable = (input: Item, args: ReadonlyArray<Filter>, caller: Scope) => Iterable<Item>

export const identity: Filter = (input) => [input]
export const constant = (value: Json) => (): Iterable<Item> => [{ value }]

export const bound = (scope: Scope, name: string, callable: Callable): Scope => ({
  ...scope,
  names: new Map(scope.names).set(name, callable),
})

export const pipe = (first: Filter, second: Filter): Filter =>
  function* (input, scope) {
    for (const item of first(input, scope)) {
      scope.spend()
      yield* second(item, scope)
    }
  }

export const comma = (first: Filter, second: Filter): Filter =>
  function* (input, scope) {
    yield* first(input, scope)
    yield* second(input, scope)
  }

/** For each output of `source` another filter, on the same input. */
export const each = (source: Filter, next: (value: Json, input: Item, scope: Scope) => Iterable<Item>): Filter =>
  function* (input, scope) {
    for (const { value } of source(input, scope)) {
      scope.spend()
      yield* next(value, input, scope)
    }
  }

/** A function of each combination of outputs. */
export const combined = (parts: ReadonlyArray<Filter>, make: (values: ReadonlyArray<Json>) => Json): Filter => {
  const from = (values: ReadonlyArray<Json>): Filter => {
    const part = parts[values.length]
    return part ? each(part, (value, input, scope) => from([...values, value])(input, scope)) : constant(make(values))
  }
  return (input, scope) => from([])(input, scope)
}

export const collect =
  (filter: Filter): Filter =>
  (input, scope) => [{ value: Array.from(filter(input, scope), ({ value }) => value) }]

export const branch = (condition: Filter, yes: Filter, no: Filter): Filter =>
  each(condition, (value, input, scope) => (isTrue(value) ? yes : no)(input, scope))

export const index = (target: Filter, key: Filter): Filter =>
  each(key, (name, input, scope) =>
    pipe(target, ({ value, path }) => [{ value: memberAt(value, name), path: path && [...path, name] }])(input, scope),
  )

export const iterate: Filter = ({ value, path }) =>
  entriesOf(value).map(([key, member]) => ({ value: member, path: path && [...path, key] }))

export const slice = (target: Filter, from: Filter, to: Filter): Filter =>
  combined([target, from, to], ([value = null, start, end]) => {
    if (isList(value) || typeof value === "string") return value.slice(Number(start), Number(end ?? value.length))
    return memberAt(value, new Map())
  })

export const attempt = (body: Filter, handler?: Filter): Filter =>
  function* (input, scope) {
    try {
      yield* body(input, scope)
    } catch (error) {
      if (!(error instanceof JqError)) throw error
      yield* handler?.({ value: error.value }, scope) ?? []
    }
  }

export const pathsOf = (filter: Filter, value: Json, scope: Scope): ReadonlyArray<ReadonlyArray<Json>> =>
  Array.from(filter({ value, path: [] }, scope), (item) => {
    if (item.path === undefined) throw new JqError(`Invalid path expression with result ${described(item.value)}`)
    return item.path
  })

const update =
  (target: Filter, change: Filter): Filter =>
  ({ value }, scope) => [
    {
      value: pathsOf(target, value, scope).reduce<Json>((whole, path) => {
        const [changed] = change({ value: path.reduce(memberAt, whole) }, scope)
        return withMember(whole, path, changed?.value)
      }, value),
    },
  ]

export function binary(symbol: string, left: Filter, right: Filter): Filter {
  const [yes, no] = [constant(true), constant(false)]
  if (symbol === "|") return pipe(left, right)
  if (symbol === ",") return comma(left, right)
  if (symbol === "and") return branch(left, branch(right, yes, no), no)
  if (symbol === "or") return branch(left, yes, branch(right, yes, no))
  if (symbol === "//")
    return (input, scope) => {
      const found = [...left(input, scope)].filter(({ value }) => isTrue(value))
      return found.length > 0 ? found : right(input, scope)
    }
  if (symbol === "|=") return update(left, right)
  if (/^([-+*/%]|\/\/)?=$/.test(symbol))
    return each(right, (value, input, scope) =>
      update(left, symbol === "=" ? constant(value) : binary(symbol.slice(0, -1), identity, constant(value)))(
        input,
        scope,
      ),
    )
  return combined([right, left], ([b = null, a = null]) => operate(symbol, a, b))
}

export const reduce = (source: Filter, name: string, start: Filter, step: Filter): Filter =>
  each(start, (first, input, scope) => {
    let state: Item = { value: first }
    for (const { value } of source(input, scope))
      state = [...step(state, bound(scope, name, constant(value)))].at(-1) ?? { value: null }
    return [state]
  })

/** A function of the program's own. Its arguments are filters that run in the scope of the caller. */
export function define(name: string, parameters: ReadonlyArray<string>, body: Filter, rest: Filter): Filter {
  return (outer, around) => {
    const own: Scope = bound(around, `${name}/${parameters.length}`, (input, args, caller) => {
      const from = (at: number, scope: Scope): Iterable<Item> => {
        const [parameter, arg] = [parameters[at], args[at]]
        if (parameter === undefined || arg === undefined) return body(input, scope)
        if (!parameter.startsWith("$"))
          return from(
            at + 1,
            bound(scope, `${parameter}/0`, (item) => arg(item, caller)),
          )
        return each(arg, (value) => from(at + 1, bound(scope, parameter, constant(value))))(input, caller)
      }
      return from(0, own)
    })
    return rest(outer, own)
  }
}
