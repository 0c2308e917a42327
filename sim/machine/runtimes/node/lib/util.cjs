// The engine has no threads. The package only copies what is in there.
globalThis.Atomics ??= {}
const { format, formatWithOptions, inspect, stripVTControlCharacters } = require("node-inspect-extracted")
const { TextDecoder, TextEncoder } = require("internal/web")

const tagOf = (value) => Object.prototype.toString.call(value).slice(8, -1)
const tags =
  "Date RegExp Map Set WeakMap WeakSet Promise ArrayBuffer SharedArrayBuffer DataView Uint8Array AsyncFunction GeneratorFunction"
const types = {
  ...Object.fromEntries(tags.split(" ").map((tag) => [`is${tag}`, (value) => tagOf(value) === tag])),
  isNativeError: (value) => value instanceof Error,
  isArrayBufferView: ArrayBuffer.isView,
  isAnyArrayBuffer: (value) => tagOf(value).endsWith("ArrayBuffer"),
  isTypedArray: (value) => ArrayBuffer.isView(value) && tagOf(value) !== "DataView",
  isBoxedPrimitive: (value) => Object(value) === value && /^(Number|String|Boolean|BigInt|Symbol)$/.test(tagOf(value)),
  isProxy: () => false,
}

const promisify = (original) =>
  original[promisify.custom] ??
  function (...args) {
    return new Promise((resolve, reject) =>
      original.call(this, ...args, (error, value) => (error ? reject(error) : resolve(value))),
    )
  }
promisify.custom = Symbol.for("nodejs.util.promisify.custom")

/** `same` compares what is no object. */
function isDeepEqual(a, b, same, seen = new Map()) {
  if (typeof a !== "object" || typeof b !== "object" || a === null || b === null) return same(a, b)
  if (a === b || seen.get(a) === b) return true
  if (tagOf(a) !== tagOf(b) || (same === Object.is && Object.getPrototypeOf(a) !== Object.getPrototypeOf(b)))
    return false
  const equal = (x, y) => isDeepEqual(x, y, same, new Map(seen).set(a, b))
  if (a instanceof Date) return +a === +b
  if ((a instanceof RegExp || a instanceof Error) && String(a) !== String(b)) return false
  if (a instanceof Map || a instanceof Set)
    return a.size === b.size && [...a].every((x) => [...b].some((y) => equal(x, y)))
  const keys = Object.keys(a)
  return keys.length === Object.keys(b).length && keys.every((key) => Object.hasOwn(b, key) && equal(a[key], b[key]))
}

module.exports = {
  ...{ format, formatWithOptions, inspect, stripVTControlCharacters, types, promisify, TextDecoder, TextEncoder },
  ...{
    isArray: Array.isArray,
    isDate: types.isDate,
    isRegExp: types.isRegExp,
    isError: types.isNativeError,
    _extend: Object.assign,
  },
  _isDeepEqual: isDeepEqual,
  isDeepStrictEqual: (a, b) => isDeepEqual(a, b, Object.is),
  inherits(Child, Parent) {
    Object.defineProperty(Child, "super_", { value: Parent, writable: true, configurable: true })
    Object.setPrototypeOf(Child.prototype, Parent.prototype)
  },
  callbackify: (original) =>
    function (...args) {
      const callback = args.pop()
      original.apply(this, args).then(
        (value) => process.nextTick(callback, null, value),
        (error) => process.nextTick(callback, error),
      )
    },
  parseArgs: (config) => require("internal/parse-args")(config),
  deprecate: (original) => original,
  debuglog: () => () => {},
  styleText: (_, text) => text,
}
