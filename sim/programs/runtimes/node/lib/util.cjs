// The engine has no threads. The package only copies what is in there.
globalThis.Atomics ??= {}
const { format, formatWithOptions, inspect, stripVTControlCharacters } = require("node-inspect-extracted")
const { errno } = require("internal/system")
const { TextDecoder, TextEncoder } = require("internal/web")

const tagOf = (value) => Object.prototype.toString.call(value).slice(8, -1)
const tags =
  "Date RegExp Map Set WeakMap WeakSet Promise ArrayBuffer SharedArrayBuffer DataView AsyncFunction GeneratorFunction"
const arrays = "Int8 Uint8 Uint8Clamped Int16 Uint16 Int32 Uint32 Float32 Float64 BigInt64 BigUint64"
const isTagged = (tag) => (value) => Object(value) === value && tagOf(value) === tag
const checks = (names, suffix, tagSuffix) =>
  Object.fromEntries(names.split(" ").map((name) => [`is${name}${suffix}`, isTagged(name + tagSuffix)]))
const types = {
  ...checks(tags, "", ""),
  ...checks(arrays, "Array", "Array"),
  ...checks("Arguments BigInt Boolean Number String Symbol Generator", "Object", ""),
  ...checks("CryptoKey KeyObject", "", ""),
  isModuleNamespaceObject: isTagged("Module"),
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
    isBuffer: (value) => Buffer.isBuffer(value),
    isNull: (value) => value === null,
    isNullOrUndefined: (value) => value === null || value === undefined,
    isObject: (value) => value !== null && typeof value === "object",
    isPrimitive: (value) => Object(value) !== value,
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
  ...Object.fromEntries(
    ["Boolean", "Number", "String", "Symbol", "Undefined", "Function"].map((type) => [
      `is${type}`,
      (value) => typeof value === type.toLowerCase(),
    ]),
  ),
  getSystemErrorName: (number) => Object.keys(errno).find((name) => errno[name] === -number),
  toUSVString: (text) => String(text).toWellFormed(),
  parseEnv: (text) => process.getBuiltinModule("packages/dotenv").parse(text),
  parseArgs: (config) => require("internal/parse-args")(config),
  deprecate: (original) => original,
  debuglog: () => Object.assign(() => {}, { enabled: false }),
  styleText: (_, text) => text,
}
