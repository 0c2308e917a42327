/** Finds the keys that detach a client in what it types, also when they arrive one by one. */
export class DetachKeys {
  readonly #keys: string
  /** The beginning of the keys, held back until it is clear whether the rest follows. */
  #held = ""

  /** With "" as the keys, the client cannot detach. */
  constructor(keys: string) {
    this.#keys = keys
  }

  /** Returns the text for the process, or undefined if the client detaches. */
  filter(typed: string): string | undefined {
    const keys = this.#keys
    const text = this.#held + typed
    this.#held = ""
    if (keys && text.includes(keys)) return undefined
    for (let length = 1; length < keys.length; length++)
      if (text.endsWith(keys.slice(0, length))) this.#held = text.slice(-length)
    return text.slice(0, text.length - this.#held.length)
  }
}
