import { checksum, type Entry, type Index, type Snapshot } from "../../raft/index.ts"

export interface AppliedState {
  readonly index: Index
  /** Hash of all entries up to `index`. */
  readonly hash: number
}

/** The bytes that are being hashed. A new array for each entry would cost more than its hash. */
let scratch = new Uint8Array(256)

/** The replicated application of simulated members: a hash of all applied entries. */
export class StateMachine {
  #index: Index = 0
  #hash = 0

  get state(): AppliedState {
    return { index: this.#index, hash: this.#hash }
  }

  apply({ index, term, kind, data }: Entry): void {
    const head = `${this.#hash} ${index}@${term} ${kind} `
    const length = head.length + data.length
    if (scratch.length < length) scratch = new Uint8Array(2 * length)
    for (let i = 0; i < head.length; i++) scratch[i] = head.charCodeAt(i)
    scratch.set(data, head.length)
    this.#hash = checksum(scratch.subarray(0, length))
    this.#index = index
  }

  /** The state as JSON, padded so that tests can send it in several chunks. */
  snapshot(): Uint8Array {
    return new TextEncoder().encode(JSON.stringify(this.state).padEnd(300, " "))
  }

  restore({ index, data }: Snapshot): void {
    const state: AppliedState = JSON.parse(new TextDecoder().decode(data))
    this.#index = index
    this.#hash = state.hash
  }
}
