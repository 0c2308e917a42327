const { builtin } = require("internal/host")
const { defineLazy } = require("internal/system")

globalThis.global = globalThis

/** By module. Each is loaded when a program first uses it. */
const exported = {
  timers: "setTimeout setInterval setImmediate clearTimeout clearInterval clearImmediate",
  buffer: "Buffer",
  url: "URL URLSearchParams",
  perf_hooks: "performance PerformanceObserver",
  worker_threads: "MessageChannel MessagePort MessageEvent",
  "internal/web":
    "Event CustomEvent File EventTarget AbortController AbortSignal TextEncoder TextDecoder Blob structuredClone",
  "internal/fetch": "fetch Headers Request Response",
  "internal/form-data": "FormData",
  "internal/intl": "Intl",
  "stream/web": `ReadableStream WritableStream TransformStream ReadableStreamDefaultReader WritableStreamDefaultWriter
    ByteLengthQueuingStrategy CountQueuingStrategy TextEncoderStream TextDecoderStream`,
}
for (const [module, names] of Object.entries(exported))
  for (const name of names.split(/\s+/)) defineLazy(globalThis, { [name]: () => builtin(module)[name] })
defineLazy(globalThis, {
  crypto: () => builtin("crypto").webcrypto,
  CryptoKey: () => builtin("crypto").webcrypto.CryptoKey,
})
globalThis.process = require("node:process")
globalThis.console = require("node:console")

const intl = () => builtin("internal/intl")
for (const { prototype } of [Number, BigInt])
  prototype.toLocaleString = function (locales, options) {
    return intl().ask("NumberFormat", locales, options, "format", String(this))
  }
String.prototype.localeCompare = function (other, locales, options) {
  return intl().ask("Collator", locales, options, "compare", String(this), String(other))
}
for (const [name, shown] of Object.entries({ "": ["date", "time"], Date: ["date"], Time: ["time"] }))
  Date.prototype[`toLocale${name}String`] = function (locales, options) {
    return intl().formatDate(this, shown, locales, options)
  }
for (const name of ["toString", "toTimeString"]) {
  const plain = Date.prototype[name]
  Date.prototype[name] = function () {
    return plain.call(this).replace(/\+0000$/, "$& (Coordinated Universal Time)")
  }
}
