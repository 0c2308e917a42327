/**
 * An index from keys to values, in the order in which they were added. Most keys have only one value, which is stored
 * without a set. So a value must not be a set itself.
 */
export class KeyIndex<A> {
  readonly #values = new Map<string, A | Set<A>>()

  add(key: string, value: A): void {
    const there = this.#values.get(key)
    if (there === undefined) this.#values.set(key, value)
    else if (there instanceof Set) there.add(value)
    else if (there !== value) this.#values.set(key, new Set([there, value]))
  }

  delete(key: string, value: A): void {
    const there = this.#values.get(key)
    if (there instanceof Set) there.delete(value)
    if (there instanceof Set ? there.size === 0 : there === value) this.#values.delete(key)
  }

  get(key: string): Iterable<A> {
    const there = this.#values.get(key)
    return there === undefined ? none : there instanceof Set ? there : [there]
  }
}

const none: ReadonlyArray<never> = []
