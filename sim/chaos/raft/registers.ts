import type { Action, ClientId, Key, Operation, Result, Value } from "./history.ts"
import type { Model } from "./linearizability.ts"

/** A client's request, as in a log entry. */
export interface Command {
  readonly client: ClientId
  /** Number of the client's action. A repeated request has the same number and takes effect once. 0: not repeated. */
  readonly number: number
  readonly key: Key
  readonly action: Action
}

/** Every member applies an entry's same bytes, and again after each restart. `StateMachine` still hashes them each time. */
const decoded = new WeakMap<Uint8Array, Command>()

const encoder = new TextEncoder()

export function encodeCommand(command: Command): Uint8Array {
  const data = encoder.encode(JSON.stringify(command))
  decoded.set(data, command)
  return data
}

/** Decodes a log entry, or returns undefined if it is not from encodeCommand(). */
export function decodeCommand(data: Uint8Array): Command | undefined {
  return data[0] === 0x7b ? (decoded.get(data) ?? JSON.parse(new TextDecoder().decode(data))) : undefined
}

/**
 * The replicated application: registers, and each client's last result, to recognize repeated requests (dissertation,
 * §6.3).
 */
export class Registers {
  protected readonly values: Map<Key, Value>
  protected readonly sessions: Map<ClientId, { readonly number: number; readonly result: Result }>

  constructor(from?: Registers) {
    this.values = new Map(from?.values)
    this.sessions = new Map(from?.sessions)
  }

  get(key: Key): Value {
    return this.values.get(key) ?? 0
  }

  apply({ client, number, key, action }: Command): Result {
    const latest = this.sessions.get(client)
    if (number > 0 && latest !== undefined && number <= latest.number) return latest.result
    const [value, result] = perform(this.get(key), action)
    this.values.set(key, value)
    if (number > 0) this.sessions.set(client, { number, result })
    return result
  }

  copy(): Registers {
    return new Registers(this)
  }
}

/** The effect and the result of an action on one register. */
export function perform(before: Value, action: Action): readonly [after: Value, result: Result] {
  switch (action.type) {
    case "write":
      return [action.value, true]
    case "cas":
      return before === action.expected ? [action.value, true] : [before, false]
    case "read":
      return [before, before]
  }
}

/** Specification of a register. */
export const register: Model<Value> = {
  initial: 0,
  step(state: Value, { action, end, result }: Operation): Value | undefined {
    const [after, answer] = perform(state, action)
    return end === undefined || answer === result ? after : undefined
  },
  key: String,
  isReadOnly: ({ action, result }) => action.type === "read" || result === false,
}

/** Specification of a register for histories in which every written value is unique. */
export const registerOfUniqueValues: Model<Value> = {
  ...register,
  once: {
    finds({ action, end, result }: Operation): string | undefined {
      if (action.type === "read") return end === undefined ? undefined : String(result)
      const mustFind = action.type === "cas" && (end === undefined || result === true)
      return mustFind ? String(action.expected) : undefined
    },
    leaves({ action }: Operation): string | undefined {
      return action.type === "read" ? undefined : String(action.value)
    },
  },
}
