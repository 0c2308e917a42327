/** Number of a shared register. */
export type Key = number

/** Value of a register, 0 at first. Every write has a unique value. */
export type Value = number

export type ClientId = number

/** An action of a client on one register. */
export type Action =
  | { readonly type: "write"; readonly value: Value }
  /** Compare-and-set: writes `value` if the register has `expected`. */
  | { readonly type: "cas"; readonly expected: Value; readonly value: Value }
  | { readonly type: "read" }

/** The result of an action: true for a write, whether a compare-and-set succeeded, or the value that was read. */
export type Result = Value | boolean

/**
 * One action as its client saw it. `call` and `end` order all calls and ends of a run. Without an end the outcome is
 * unknown: it may take effect at any time after the call, or never.
 */
export interface Operation<A = Action, R = Result> {
  readonly client: ClientId
  readonly key: Key
  readonly action: A
  readonly call: number
  readonly end: number | undefined
  readonly result: R | undefined
}

interface Open<A, R> extends Operation<A, R> {
  end: number | undefined
  result: R | undefined
}

/** All operations of one run, in the order of their calls. */
export class ClientHistory<A = Action, R = Result> {
  readonly #operations: Array<Open<A, R>> = []
  #order = 0

  get operations(): ReadonlyArray<Operation<A, R>> {
    return this.#operations
  }

  /** The number of the last call or end. */
  get position(): number {
    return this.#order
  }

  /** Records the call of an operation, and returns its index. */
  call(client: ClientId, key: Key, action: A): number {
    const call = ++this.#order
    return this.#operations.push({ client, key, action, call, end: undefined, result: undefined }) - 1
  }

  end(place: number, result: R): void {
    const operation = this.#operations[place]
    if (operation === undefined || operation.end !== undefined) throw new RangeError(`operation ${place} is not open`)
    operation.end = ++this.#order
    operation.result = result
  }
}

export const describe = (operation: Operation): string => `client ${operation.client}: ${describeOutcome(operation)}`

export function describeOutcome({ key, action, end, result }: Operation): string {
  return `${describeAction(key, action)} -> ${end === undefined ? "?" : String(result)}`
}

function describeAction(key: Key, action: Action): string {
  switch (action.type) {
    case "write":
      return `x${key} := ${action.value}`
    case "cas":
      return `x${key}: ${action.expected} => ${action.value}`
    case "read":
      return `x${key}`
  }
}
