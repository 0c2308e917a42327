export const encodeJson = (value: unknown): Uint8Array => new TextEncoder().encode(JSON.stringify(value))

export const decodeJson = (bytes: Uint8Array): unknown => JSON.parse(new TextDecoder().decode(bytes))

/** A value that JSON would not give back as it is. */
export class NotJsonError extends TypeError {}

/** Frozen and checked in depth. A command's new state mostly consists of these, so only its new parts are visited. */
const frozen = new WeakSet<object>()

/** Checks that a snapshot can hold the state exactly, and freezes it in depth. */
export function freezeState<State>(state: State, path = "the state"): State {
  visit(state, path, true, [])
  return state
}

/** A copy as it arrives over the network. Properties that are undefined are left out; other losses are refused. */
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
  // Not compared with Object.prototype: a test runner may have several.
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
