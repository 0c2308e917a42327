const { builtin } = require("internal/host")
const { defineLazy } = require("internal/system")

globalThis.global = globalThis

/** By module. Each is loaded when a program first uses it. */
const exported = {
  timers: "setTimeout setInterval setImmediate clearTimeout clearInterval clearImmediate",
  buffer: "Buffer",
  url: "URL URLSearchParams",
  perf_hooks: "performance",
  "internal/web": "Event EventTarget AbortController AbortSignal TextEncoder TextDecoder Blob structuredClone",
  "internal/fetch": "fetch Headers Request Response",
  "stream/web": "ReadableStream WritableStream TransformStream",
}
for (const [module, names] of Object.entries(exported))
  for (const name of names.split(" ")) defineLazy(globalThis, { [name]: () => builtin(module)[name] })
defineLazy(globalThis, { crypto: () => builtin("crypto").webcrypto })
globalThis.process = require("node:process")
globalThis.console = require("node:console")

// The engine has no locales: numbers are as in Node's default, en-US.
Number.prototype.toLocaleString = function (
  _,
  { minimumFractionDigits: least = 0, maximumFractionDigits: most = Math.max(3, least) } = {},
) {
  const [whole, fraction = ""] = this.toFixed(most).split(".")
  return [whole.replace(/\B(?=(\d{3})+$)/g, ","), fraction.replace(/0+$/, "").padEnd(least, "0")]
    .filter(Boolean)
    .join(".")
}
