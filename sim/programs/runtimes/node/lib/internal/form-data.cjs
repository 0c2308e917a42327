const { bufferOf } = require("internal/web")

const entryOf = (name, value, fileName) => [
  String(name),
  value instanceof Blob ? new File([value], fileName ?? value.name ?? "blob", value) : String(value),
]

class FormData {
  #entries = []

  append(...args) {
    this.#entries.push(entryOf(...args))
  }
  set(name, ...more) {
    this.delete(name)
    this.append(name, ...more)
  }
  delete(name) {
    this.#entries = this.#entries.filter(([one]) => one !== name)
  }
  getAll(name) {
    return this.#entries.flatMap(([one, value]) => (one === name ? [value] : []))
  }
  get(name) {
    return this.getAll(name)[0] ?? null
  }
  has(name) {
    return this.getAll(name).length > 0
  }
  entries() {
    return this.#entries.values()
  }
  [Symbol.iterator]() {
    return this.entries()
  }
  get [Symbol.toStringTag]() {
    return "FormData"
  }
}

/** RFC 7578 */
async function* multipart(form, boundary) {
  const quoted = (text) => `"${text.replace(/["\r\n]/g, encodeURIComponent)}"`
  for (const [name, value] of form) {
    const isText = typeof value === "string"
    const file = isText
      ? ""
      : `; filename=${quoted(value.name)}\r\nContent-Type: ${value.type || "application/octet-stream"}`
    yield bufferOf(`--${boundary}\r\nContent-Disposition: form-data; name=${quoted(name)}${file}\r\n\r\n`)
    yield bufferOf(isText ? value : await value.arrayBuffer())
    yield bufferOf("\r\n")
  }
  yield bufferOf(`--${boundary}--\r\n`)
}

module.exports = { FormData, multipart }
