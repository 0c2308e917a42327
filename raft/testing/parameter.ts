import type { ScriptedGroup } from "./scripted-group.ts"

/** A parsed parameter, and the words that are left for the next one. */
export type ParameterResult<A> =
  | { readonly ok: true; readonly value: A; readonly rest: ReadonlyArray<string> }
  | { readonly ok: false; readonly message: string }

/** A parameter of a command. `usage` is its syntax for the user. */
export interface Parameter<A> {
  readonly usage: string
  read(words: ReadonlyArray<string>, group: ScriptedGroup): ParameterResult<A>
}

export const good = <A>(value: A, rest: ReadonlyArray<string>): ParameterResult<A> => ({ ok: true, value, rest })
export const bad = (message: string): ParameterResult<never> => ({ ok: false, message })

export const nothing: Parameter<undefined> = { usage: "", read: (words) => good(undefined, words) }

/** A single word. `take` returns undefined for an invalid one. */
export const word = <A>(
  usage: string,
  take: (word: string, group: ScriptedGroup) => A | undefined,
  expects: string,
): Parameter<A> => ({
  usage,
  read([first, ...rest], group) {
    if (first === undefined) return bad(`${usage} is missing: ${expects}`)
    const value = take(first, group)
    return value === undefined ? bad(`${JSON.stringify(first)} is not ${expects}`) : good(value, rest)
  },
})

export const both = <A, B>(a: Parameter<A>, b: Parameter<B>): Parameter<readonly [A, B]> => ({
  usage: `${a.usage} ${b.usage}`,
  read(words, group) {
    const first = a.read(words, group)
    if (!first.ok) return first
    const second = b.read(first.rest, group)
    return second.ok ? good([first.value, second.value], second.rest) : second
  },
})

/** Makes a parameter optional: it is undefined if no word is left. */
export const optional = <A>(a: Parameter<A>): Parameter<A | undefined> => ({
  usage: `[${a.usage}]`,
  read: (words, group) => (words.length === 0 ? good(undefined, words) : a.read(words, group)),
})

/** A list of at least `min` items. */
export const many = <A>(a: Parameter<A>, min: 0 | 1): Parameter<ReadonlyArray<A>> => ({
  usage: min === 0 ? `[${a.usage}...]` : `${a.usage}...`,
  read(words, group) {
    const values: A[] = []
    let rest = words
    while (rest.length > 0 || values.length < min) {
      const next = a.read(rest, group)
      if (!next.ok) return next
      values.push(next.value)
      rest = next.rest
    }
    return good(values, rest)
  },
})

/** The rest of the line, words separated by one space. */
export const text: Parameter<string> = {
  usage: "TEXT",
  read: (words) => (words.length === 0 ? bad("TEXT is missing") : good(words.join(" "), [])),
}
