// Reading HTTP/1.1. Express replaces the prototypes of messages, and others inherit the old way: so they have no private members.
const { Readable } = require("node:stream")
const { nodeError } = require("internal/system")

class IncomingMessage extends Readable {
  constructor(socket) {
    super()
    Object.assign(this, {
      socket,
      connection: socket,
      headers: {},
      rawHeaders: [],
      trailers: {},
      complete: false,
      aborted: false,
      url: "",
    })
  }
  get headersDistinct() {
    const pairs = this.rawHeaders.flatMap((name, at) => (at % 2 ? [] : [[name.toLowerCase(), this.rawHeaders[at + 1]]]))
    const distinct = Object.create(null)
    for (const [name, value] of pairs) distinct[name] = [...(distinct[name] ?? []), value]
    return distinct
  }
  _read() {
    this.socket.resume()
  }
  _destroy(error, done) {
    if (!this.complete) {
      this.aborted = true
      this.emit("aborted")
      this.socket.destroy()
    }
    done(this.listenerCount("error") > 0 ? error : null)
  }
  setTimeout(...args) {
    return this.socket.setTimeout(...args) && this
  }
}

const head_max = 16_384
const parseError = (reason) => nodeError("HPE_INVALID_CONSTANT", `Parse Error: ${reason}`)

/** Makes messages of what a socket receives. After each it waits for `next`. */
class Parser {
  #socket
  #options
  #data = ""
  #message
  #steps = this.#read()
  #isRunning = false
  #take = (chunk) => {
    this.#data += chunk.toString("latin1")
    this.#run()
  }

  /** `method`: of the request, if responses are read. `head(message)` returns true if it takes the socket over. */
  constructor(socket, options) {
    this.#socket = socket
    this.#options = options
    socket.on("data", this.#take).on("end", () => this.#run())
    socket.on(
      "close",
      () => this.#message?.complete === false && this.#message.destroy(nodeError("ECONNRESET", "aborted")),
    )
  }

  next() {
    this.#message = undefined
    this.#run()
  }

  /** Leaves the socket to another protocol, and returns what has come of that. */
  detach() {
    this.#socket.off("data", this.#take).readableFlowing = null
    this.#message.complete = true
    return Buffer.from(this.#data, "latin1")
  }

  /** Listeners are called between the steps: what they throw must not end the generator. */
  #run() {
    if (this.#isRunning) return
    this.#isRunning = true
    try {
      for (let act = this.#steps.next().value; act; ) act = this.#steps.next(act()).value
    } finally {
      this.#isRunning = false
    }
  }

  #cut(length) {
    const part = this.#data.slice(0, length)
    this.#data = this.#data.slice(part.length)
    return part
  }

  *#until(pattern) {
    for (;;) {
      const end = pattern.exec(this.#data)
      if ((end?.index ?? this.#data.length) > head_max) throw parseError("Header overflow")
      if (end) return this.#cut(end.index + end[0].length).trim()
      yield
    }
  }

  *#read() {
    try {
      for (;;) {
        while (this.#data === "") yield
        if (this.#data.startsWith("\x16")) {
          process.stderr.write("node: not simulated: TLS: connect with http://\n")
          throw parseError("Invalid method encountered")
        }
        const message = this.#parseHead(yield* this.#until(/\r?\n\r?\n/))
        if (message.statusCode === 100) continue
        this.#message = message
        if (yield () => this.#options.head(message)) return
        yield* this.#body(message)
        message.complete = true
        yield () => message.push(null)
        yield () => this.#options.complete?.()
        while (this.#message) yield
      }
    } catch (error) {
      yield () => this.#options.error(error)
    }
  }

  #parseHead(head) {
    const [first, ...lines] = head.split(/\r?\n/)
    const isResponse = this.#options.method !== undefined
    const parts = (isResponse ? /^HTTP\/1\.(\d) (\d{3}) ?(.*)$/ : /^([A-Z-]+) (\S+) HTTP\/1\.(\d)$/).exec(first)
    if (parts === null) throw parseError("Expected HTTP/")
    const minor = Number(parts[isResponse ? 1 : 3])
    const message = Object.assign(
      new IncomingMessage(this.#socket),
      { httpVersion: `1.${minor}`, httpVersionMajor: 1, httpVersionMinor: minor },
      isResponse ? { statusCode: Number(parts[2]), statusMessage: parts[3] } : { method: parts[1], url: parts[2] },
    )
    const { headers, rawHeaders } = message
    for (const line of lines) {
      const colon = line.indexOf(":")
      if (colon < 1) throw parseError("Invalid header token")
      const [name, value] = [line.slice(0, colon), line.slice(colon + 1).trim()]
      const key = name.toLowerCase()
      rawHeaders.push(name, value)
      if (key === "set-cookie") headers[key] = [...(headers[key] ?? []), value]
      else headers[key] = Object.hasOwn(headers, key) ? headers[key] + (key === "cookie" ? "; " : ", ") + value : value
    }
    return message
  }

  *#body(message) {
    const { method } = this.#options
    const { headers, statusCode } = message
    if (method === "HEAD" || statusCode === 204 || statusCode === 304) return
    if (!/chunked/i.test(headers["transfer-encoding"]))
      return yield* this.#bytes(message, Number(headers["content-length"] ?? (method ? Infinity : 0)))
    for (let size = 1; size > 0; ) {
      size = Number.parseInt(yield* this.#until(/\n/), 16)
      yield* this.#bytes(message, size)
      while ((yield* this.#until(/\n/)) !== "");
    }
  }

  *#bytes(message, count) {
    if (!(count >= 0)) throw parseError("Invalid length")
    for (let left = count; left > 0; ) {
      const part = this.#cut(left)
      left -= part.length
      if (part !== "") yield () => message.push(Buffer.from(part, "latin1")) || left === 0 || this.#socket.pause()
      else if (count === Infinity && this.#socket.readableEnded) return
      else yield
    }
  }
}

module.exports = { IncomingMessage, Parser }
