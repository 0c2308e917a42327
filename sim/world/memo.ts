/**
 * A fact about a world that is computed again only when one of its inputs has changed. Nine of ten events are
 * heartbeats, which change nothing that a check reads.
 */
export class Memo<A> {
  /** For tests: compute every time, and throw if the inputs have hidden a change. */
  static isChecked = false
  #last: { readonly inputs: ReadonlyArray<unknown>; readonly value: A } | undefined

  /** `inputs`: all that `compute` reads, as immutable values and revision numbers. */
  get(inputs: ReadonlyArray<unknown>, compute: () => A): A {
    const last = this.#last
    if (last === undefined || !areSame(last.inputs, inputs)) {
      const value = compute()
      this.#last = { inputs, value }
      return value
    }
    if (Memo.isChecked && textOf(last.value) !== textOf(compute())) throw new Error("a memo lacks an input")
    return last.value
  }
}

function areSame(a: ReadonlyArray<unknown>, b: ReadonlyArray<unknown>): boolean {
  if (a.length !== b.length) return false
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false
  return true
}

const textOf = (value: unknown): string => JSON.stringify(value, (_, part) => (part instanceof Map ? [...part] : part))
