export const encodeJson = (value: unknown): Uint8Array => new TextEncoder().encode(JSON.stringify(value))

export const decodeJson = (bytes: Uint8Array): unknown => JSON.parse(new TextDecoder().decode(bytes))

/** Thrown for a value that would not survive a round trip through JSON. */
export class NotJsonError extends TypeError {}

/**
 * The objects that are already checked and deeply frozen. A command's new state mostly consists of these, so only its
 * new parts are visited.
 */
const frozen = new WeakSet<object>()

/** Checks that a snapshot can hold the state exactly, and freezes it in depth. */
export function freezeState<State>(state: State, path = "the state"): State {
  visit(state, path, true, [])
  return state
}

/**
 * Copies a value as if it were sent over the network. Undefined properties are left out, and any other loss throws
 * NotJsonError.
 */
export function copyJson<Value>(value: Value, path: string): Value {
  visit(value, path, false, [])
  return JSON.parse(JSON.stringify(value))
}

function visit(value: unknown, path: string, isState: boolean, parents: Array<object>): void {
  if (isScalar(value)) return
  if (typeof value !== "object" || value === null) {
    const what = typeof value === "number" || value === undefined ? String(value) : `a ${typeof value}`
    throw new NotJsonError(`${path} is ${what}, which JSON cannot hold`)
  }
  if (frozen.has(value)) return
  if (parents.includes(value)) throw new NotJsonError(`${path} contains itself, which JSON cannot hold`)
  const isList = Array.isArray(value)
  // Check the length of the prototype chain, because a test runner may create several `Object.prototype`s.
  const prototype = Object.getPrototypeOf(value)
  if (!isList && prototype !== null && Object.getPrototypeOf(prototype) !== null) {
    throw new NotJsonError(`${path} is a ${value.constructor.name}, which JSON cannot hold`)
  }
  parents.push(value)
  for (const [key, item] of isList ? value.entries() : Object.entries(value)) {
    const isLeftOut = item === undefined && !isList && !isState
    if (!isLeftOut && !isScalar(item)) visit(item, isList ? `${path}[${key}]` : `${path}.${key}`, isState, parents)
  }
  parents.pop()
  if (isState) frozen.add(Object.freeze(value))
}

const isScalar = (value: unknown): boolean =>
  value === null || typeof value === "string" || typeof value === "boolean" || Number.isFinite(value)
