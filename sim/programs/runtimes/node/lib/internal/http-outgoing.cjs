// Writing HTTP/1.1.
const Stream = require("node:stream")
const { nodeError } = require("internal/system")
const { bufferOf } = require("internal/web")

function validateHeaderName(name) {
  if (!/^[\w!#$%&'*+.^`|~-]+$/.test(name))
    throw nodeError("ERR_INVALID_HTTP_TOKEN", `Header name must be a valid HTTP token ["${name}"]`, TypeError)
}

function validateHeaderValue(name, value) {
  if (value === undefined)
    throw nodeError("ERR_HTTP_INVALID_HEADER_VALUE", `Invalid value "undefined" for header "${name}"`, TypeError)
  if (/[^\t -~\x80-\xff]/.test(value))
    throw nodeError("ERR_INVALID_CHAR", `Invalid character in header content ["${name}"]`, TypeError)
}

function checkUnsent(message, verb) {
  if (message._header)
    throw nodeError("ERR_HTTP_HEADERS_SENT", `Cannot ${verb} headers after they are sent to the client`)
}

function bytesOf(chunk, encoding) {
  if (typeof chunk === "string" || chunk instanceof Uint8Array) return bufferOf(chunk, encoding)
  const received =
    typeof chunk === "object" ? `an instance of ${chunk?.constructor.name}` : `type ${typeof chunk} (${chunk})`
  throw nodeError(
    "ERR_INVALID_ARG_TYPE",
    `The "chunk" argument must be of type string or an instance of Buffer or Uint8Array. Received ${received}`,
    TypeError,
  )
}

/** A subclass has `_implicitHeader`, which calls `_storeHeader`. */
class OutgoingMessage extends Stream {
  _fields = new Map()
  _header = null
  _hasBody = true
  writable = true
  finished = false
  writableFinished = false
  destroyed = false
  shouldKeepAlive = false
  useChunkedEncodingByDefault = true

  get headersSent() {
    return this._header !== null
  }
  get writableEnded() {
    return this.finished
  }
  get connection() {
    return this.socket
  }
  setHeader(name, value) {
    checkUnsent(this, "set")
    validateHeaderName(name)
    validateHeaderValue(name, value)
    this._fields.set(name.toLowerCase(), [name, value])
    return this
  }
  get writableLength() {
    return this.socket?.writableLength ?? 0
  }
  get writableNeedDrain() {
    return this.socket?.writableNeedDrain ?? false
  }
  setHeaders(headers) {
    for (const [name, value] of headers) this.setHeader(name, value)
    return this
  }
  addTrailers(headers) {
    const pairs = Array.isArray(headers) ? headers : Object.entries(headers)
    for (const [name, value] of pairs) validateHeaderName(name) ?? validateHeaderValue(name, value)
    this._trailer = pairs.map(([name, value]) => `${name}: ${value}\r\n`).join("")
  }
  getRawHeaderNames() {
    return [...this._fields.values()].map(([name]) => name)
  }
  appendHeader(name, value) {
    return this.setHeader(name, this.hasHeader(name) ? [this.getHeader(name), value].flat() : value)
  }
  getHeader(name) {
    return this._fields.get(name.toLowerCase())?.[1]
  }
  hasHeader(name) {
    return this._fields.has(name.toLowerCase())
  }
  removeHeader(name) {
    checkUnsent(this, "remove")
    this._fields.delete(name.toLowerCase())
  }
  getHeaderNames() {
    return [...this._fields.keys()]
  }
  getHeaders() {
    return Object.fromEntries(this.getHeaderNames().map((name) => [name, this.getHeader(name)]))
  }

  _storeHeader(startLine) {
    const lines = [startLine]
    for (const [name, values] of this._fields.values())
      for (const value of [values].flat()) lines.push(`${name}: ${value}`)
    if (this.sendDate && !this.hasHeader("date")) lines.push(`Date: ${new Date().toUTCString()}`)
    if (this.hasHeader("connection")) this.shouldKeepAlive &&= !/close/i.test(this.getHeader("connection"))
    else lines.push(this.shouldKeepAlive ? "Connection: keep-alive\r\nKeep-Alive: timeout=5" : "Connection: close")
    this.chunkedEncoding = this._hasBody && /chunked/i.test(this.getHeader("transfer-encoding"))
    if (
      this._hasBody &&
      !this.chunkedEncoding &&
      !this.hasHeader("content-length") &&
      this.useChunkedEncodingByDefault
    ) {
      this.chunkedEncoding = this._contentLength === undefined
      lines.push(this.chunkedEncoding ? "Transfer-Encoding: chunked" : `Content-Length: ${this._contentLength}`)
    }
    this._header = `${lines.join("\r\n")}\r\n\r\n`
  }

  _send(bytes, isLast, callback) {
    if (!this._header) this._implicitHeader()
    const body = this._hasBody ? bytes : Buffer.alloc(0)
    const isChunk = this.chunkedEncoding && body.length > 0
    const before = (this._headerSent ? "" : this._header) + (isChunk ? `${body.length.toString(16)}\r\n` : "")
    const after = (isChunk ? "\r\n" : "") + (isLast && this.chunkedEncoding ? `0\r\n${this._trailer ?? ""}\r\n` : "")
    this._headerSent = true
    return (
      this.socket.writable &&
      this.socket.write(Buffer.concat([Buffer.from(before, "latin1"), body, Buffer.from(after)]), callback)
    )
  }

  flushHeaders() {
    this._send(Buffer.alloc(0), false)
  }

  write(chunk, encoding, callback = encoding) {
    if (!this.finished)
      return this._send(bytesOf(chunk, encoding), false, typeof callback === "function" ? callback : undefined)
    const error = nodeError("ERR_STREAM_WRITE_AFTER_END", "write after end")
    process.nextTick(() => this.emit("error", error))
    return false
  }

  end(...args) {
    if (typeof args.at(-1) === "function") this.once("finish", args.pop())
    if (this.finished) return this
    const bytes = bytesOf(args[0] || "", args[1])
    this._contentLength = bytes.length
    this._send(bytes, true, () => {
      this.writableFinished = true
      this.emit("finish")
    })
    this.finished = true
    return this
  }

  destroy(error) {
    this.destroyed = true
    return this.socket.destroy(error) && this
  }
  setTimeout(timeout, callback) {
    this.socket.setTimeout(timeout)
    return callback ? this.once("timeout", callback) : this
  }
  cork() {}
  uncork() {}
}

module.exports = { OutgoingMessage, checkUnsent, validateHeaderName, validateHeaderValue }
