// The small classes of the web platform.
class Event {
  defaultPrevented = false

  constructor(type) {
    this.type = type
  }
  preventDefault() {
    this.defaultPrevented = true
  }
}

class CustomEvent extends Event {
  constructor(type, { detail = null } = {}) {
    super(type)
    this.detail = detail
  }
}

class EventTarget {
  #listeners = []

  addEventListener(type, listener, options) {
    this.removeEventListener(type, listener)
    this.#listeners.push({ type, listener, once: options?.once })
  }
  removeEventListener(type, listener) {
    this.#listeners = this.#listeners.filter((one) => one.type !== type || one.listener !== listener)
  }
  dispatchEvent(event) {
    event.target = this
    this[`on${event.type}`]?.(event)
    for (const { type, listener, once } of this.#listeners.filter((one) => one.type === event.type)) {
      if (once) this.removeEventListener(type, listener)
      if (listener.handleEvent) listener.handleEvent(event)
      else listener.call(this, event)
    }
    return !event.defaultPrevented
  }
}

function abort(signal, reason = new DOMException("This operation was aborted", "AbortError")) {
  if (!signal.aborted) Object.assign(signal, { aborted: true, reason }).dispatchEvent(new Event("abort"))
  return signal
}

class AbortSignal extends EventTarget {
  aborted = false

  get [Symbol.toStringTag]() {
    return "AbortSignal"
  }
  throwIfAborted() {
    if (this.aborted) throw this.reason
  }
  static abort = (reason) => abort(new AbortSignal(), reason)
  static timeout(delay) {
    const signal = new AbortSignal()
    setTimeout(
      () => abort(signal, new DOMException("The operation was aborted due to timeout", "TimeoutError")),
      delay,
    ).unref()
    return signal
  }
  static any(signals) {
    const signal = new AbortSignal()
    for (const one of signals) one.addEventListener("abort", () => abort(signal, one.reason))
    return signals.find(({ aborted }) => aborted) ?? signal
  }
}

class AbortController {
  signal = new AbortSignal()

  abort(reason) {
    abort(this.signal, reason)
  }
}

/** Of a text, an ArrayBuffer or a view of one. */
const bufferOf = (data, encoding) =>
  ArrayBuffer.isView(data) ? Buffer.from(data.buffer, data.byteOffset, data.byteLength) : Buffer.from(data, encoding)

class TextEncoder {
  encoding = "utf-8"

  encode(text = "") {
    return new Uint8Array(Buffer.from(String(text)))
  }
  encodeInto(text, target) {
    const written = bufferOf(target).write(text)
    return { read: bufferOf(target).toString("utf8", 0, written).length, written }
  }
}

class TextDecoder {
  #decoder

  constructor(encoding = "utf-8") {
    this.encoding = encoding
  }
  decode(data = "", { stream } = {}) {
    const isFirst = this.#decoder === undefined
    this.#decoder ??= new (require("node:string_decoder").StringDecoder)(this.encoding)
    const text = this.#decoder[stream ? "write" : "end"](bufferOf(data))
    if (!stream) this.#decoder = undefined
    return isFirst ? text.replace(/^\uFEFF/, "") : text
  }
}

class Blob {
  #bytes

  constructor(parts = [], { type = "" } = {}) {
    this.#bytes = Buffer.concat(parts.map((part) => (part instanceof Blob ? part.#bytes : bufferOf(part))))
    Object.assign(this, { type, size: this.#bytes.length })
  }
  async text() {
    return this.#bytes.toString()
  }
  async bytes() {
    return new Uint8Array(this.#bytes)
  }
  slice(start, end, type) {
    return new Blob([this.#bytes.subarray(start, end)], { type })
  }
  stream() {
    return ReadableStream.from([new Uint8Array(this.#bytes)])
  }
  get [Symbol.toStringTag]() {
    return this instanceof File ? "File" : "Blob"
  }
  async arrayBuffer() {
    return new Uint8Array(this.#bytes).buffer
  }
}

class File extends Blob {
  constructor(parts, name, options) {
    super(parts, options)
    this.name = String(name)
  }
}

function clone(value, seen) {
  if (typeof value === "function") throw new DOMException(`${value.name} could not be cloned.`, "DataCloneError")
  if (typeof value !== "object" || value === null) return value
  if (seen.has(value)) return seen.get(value)
  if (value instanceof Date || value instanceof RegExp || ArrayBuffer.isView(value)) return new value.constructor(value)
  if (value instanceof Error) return Object.assign(new Error(value.message), { stack: value.stack })
  if (value instanceof ArrayBuffer) return value.slice(0)
  const copy = new ([Array, Map, Set].find((Kind) => value instanceof Kind) ?? Object)()
  seen.set(value, copy)
  if (value instanceof Map) for (const [key, item] of value) copy.set(clone(key, seen), clone(item, seen))
  else if (value instanceof Set) for (const item of value) copy.add(clone(item, seen))
  else for (const [key, item] of Object.entries(value)) copy[key] = clone(item, seen)
  return copy
}

module.exports = {
  Event,
  CustomEvent,
  File,
  EventTarget,
  AbortSignal,
  AbortController,
  TextEncoder,
  TextDecoder,
  Blob,
  bufferOf,
  structuredClone: (value) => clone(value, new Map()),
}
