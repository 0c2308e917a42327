const EventEmitter = require("node:events")
const { Duplex } = require("node:stream")
const { Handle, readers, writers } = require("internal/loop")
const { abortError, call, callable, nodeError, notSimulated, send, setup, systemError } = require("internal/system")
const { bufferOf } = require("internal/web")

/** `(options)`, `(port, host)` or `(path)`, each with a callback or without. */
function addressOf(args) {
  const [first, second] = args.filter((arg) => typeof arg !== "function")
  const isPath = typeof first === "string" && Number.isNaN(Number(first))
  const options =
    Object(first) === first
      ? first
      : isPath
        ? { path: first }
        : { port: first, host: typeof second === "string" ? second : undefined }
  const port = Number(options.port ?? 0)
  if (port !== (port & 0xffff))
    throw nodeError(
      "ERR_SOCKET_BAD_PORT",
      `options.port should be >= 0 and < 65536. Received type ${typeof options.port} (${options.port}).`,
      RangeError,
    )
  return { ...options, port, callback: args.find((arg) => typeof arg === "function") }
}

const ownAddress = (peer) => (peer?.includes("127.") ? peer : call("interfaces")[0]?.split("/")[0])

/** A TCP connection, or a pipe. */
class Socket extends Duplex {
  #fd
  #reader = new Handle(() => this.#receive())
  #idle
  #handshake
  connecting = false
  bytesRead = 0
  bytesWritten = 0

  constructor({ fd, allowHalfOpen = false, readable, writable, signal } = {}) {
    super({ allowHalfOpen, readable, writable })
    const abort = () => this.destroy(abortError(signal))
    if (signal?.aborted) process.nextTick(abort)
    signal?.addEventListener("abort", abort)
    if (signal) this.once("close", () => signal.removeEventListener("abort", abort))
    this.#fd = fd
    // Standard input keeps a process alive only while it is read.
    if (fd === 0) this.on("pause", () => this.unref()).on("resume", () => this.ref())
    else if (fd !== undefined && readable !== false) this.read(0)
  }

  connect(...args) {
    const { port, host, path, callback, timeout } = addressOf(args)
    if (this.destroyed) this._undestroy()
    if (callback) this.once("connect", callback)
    if (timeout) this.setTimeout(timeout)
    this.connecting = true
    const found = (error, address) => {
      if (error || this.destroyed) return this.destroy(error)
      const { fd, error: code, after_ms } = path ? call("connectAt", path) : call("connect", address, port)
      if (code === "ERR_NOT_SIMULATED") return this.destroy(notSimulated(`a Unix socket from outside (${path})`))
      if (code) {
        const where = path ? { address } : { address, port }
        const message = `connect ${code} ${Object.values(where).join(":")}`
        const failure = systemError(message, code, { syscall: "connect", ...where })
        this.#handshake = setTimeout(() => this.destroy(failure), after_ms)
        return
      }
      this.#fd = fd
      if (after_ms) this.#handshake = setTimeout(connected, after_ms, address)
      else connected(address)
    }
    const connected = (address) => {
      this.connecting = false
      if (!path) Object.assign(this, { remoteAddress: address, remotePort: port, remoteFamily: "IPv4" })
      this._read()
      this.emit("connect")
      this.emit("ready")
    }
    if (path) setImmediate(found, null, path)
    else require("node:dns").lookup(host || "localhost", found)
    return this
  }

  _read() {
    if (this.#fd !== undefined && !this.connecting) readers.set(this.#fd, this.#reader)
  }

  #receive() {
    const fd = this.#fd
    const data = call("read", fd)
    if (data === null) return
    this.#idle?.refresh()
    this.bytesRead += data.length
    if (!this.push(data.length > 0 ? bufferOf(data) : null)) readers.delete(fd)
    if (data.length === 0) this.read(0)
  }

  _write(chunk, encoding, done) {
    if (this.#fd === undefined || this.connecting) return this.once("connect", () => this._write(chunk, encoding, done))
    let taken
    writers.delete(this.#fd)
    try {
      taken = send(chunk.subarray(0, 2 ** 18), "write", this.#fd)
    } catch ({ code }) {
      return done(systemError(`write ${code}`, code, { syscall: "write" }))
    }
    this.#idle?.refresh()
    this.bytesWritten += taken
    if (taken === chunk.length) done()
    else writers.set(this.#fd, new Handle(() => this._write(chunk.subarray(taken), encoding, done)))
  }

  _final(done) {
    if (this.connecting) return this.once("connect", () => this._final(done))
    if (this.#fd !== undefined) call("shutdown", this.#fd)
    done()
  }

  _destroy(error, done) {
    for (const timer of [this.#idle, this.#handshake]) clearTimeout(timer)
    for (const handles of [readers, writers]) handles.delete(this.#fd)
    if (this.#fd !== undefined) call("close", this.#fd)
    this.#fd = undefined
    this.connecting = false
    done(error)
  }

  setTimeout(timeout, callback) {
    clearTimeout(this.#idle)
    this.timeout = timeout
    this.#idle = timeout > 0 && !this.destroyed ? setTimeout(() => this.emit("timeout"), timeout).unref() : undefined
    return callback ? this.once("timeout", callback) : this
  }
  destroySoon() {
    this.end(() => this.destroy())
  }
  resetAndDestroy() {
    return this.destroy()
  }
  get pending() {
    return this.#fd === undefined
  }
  get bufferSize() {
    return this.writableLength
  }
  get localAddress() {
    return ownAddress(this.remoteAddress)
  }
  get readyState() {
    return this.connecting ? "opening" : this.destroyed ? "closed" : "open"
  }
  address() {
    return { address: this.localAddress, family: "IPv4", port: this.localPort }
  }
  setNoDelay() {
    return this
  }
  setKeepAlive() {
    return this
  }
  ref() {
    return this.#reader.ref() && this
  }
  unref() {
    return this.#reader.unref() && this
  }
}

class Server extends EventEmitter {
  #fd
  #options
  #address = null
  #acceptor = new Handle(() => this.#accept())
  _sockets = new Set()

  constructor(options, listener = options) {
    super()
    this.#options = { allowHalfOpen: options?.allowHalfOpen }
    if (typeof listener === "function") this.on("connection", listener)
  }

  listen(...args) {
    const { port, host, path, callback } = addressOf(args)
    if (this.listening)
      throw nodeError("ERR_SERVER_ALREADY_LISTEN", "Listen method has been called more than once without closing.")
    if (callback) this.once("listening", callback)
    const address = path ?? (host || "::")
    try {
      const [fd, bound, resolved] = path ? [call("listenAt", path)] : call("listen", port, address, setup.isWorker)
      this.#fd = fd
      this.#address =
        path ??
        (address === "::"
          ? { address, family: "IPv6", port: bound }
          : { address: resolved, family: "IPv4", port: bound })
      readers.set(fd, this.#acceptor)
      process.nextTick(() => this.emit("listening"))
    } catch ({ message, code }) {
      const where = path ?? `${address}:${port}`
      const error = systemError(`listen ${message} ${where}`, code, { syscall: "listen", address, port })
      process.nextTick(() => this.emit("error", error))
    }
    return this
  }

  #accept() {
    const [fd, from] = call("accept", this.#fd) ?? []
    if (fd === undefined) return
    const { family, port } = this.#address
    const socket = Object.assign(
      new Socket({ fd, ...this.#options }),
      { server: this },
      family && {
        ...{ localPort: port, remoteFamily: family, remotePort: 32_768 + (fd % 28_000) },
        remoteAddress: family === "IPv6" ? `::ffff:${from}` : from,
      },
    )
    this._sockets.add(socket)
    socket.once("close", () => this._sockets.delete(socket) && this.#closeIfDrained())
    this.emit("connection", socket)
  }

  close(callback) {
    const outcome = this.listening ? [] : [nodeError("ERR_SERVER_NOT_RUNNING", "Server is not running.")]
    if (callback) this.once("close", () => callback(...outcome))
    if (readers.delete(this.#fd)) call("close", this.#fd)
    if (typeof this.#address === "string") require("node:fs").rmSync(this.#address, { force: true })
    this.#address = null
    this.#closeIfDrained()
    return this
  }

  #closeIfDrained() {
    if (!this.listening && this._sockets.size === 0) process.nextTick(() => this.emit("close"))
  }

  get listening() {
    return this.#address !== null
  }
  address() {
    return this.#address
  }
  getConnections(callback) {
    process.nextTick(callback, null, this._sockets.size)
  }
  ref() {
    return this.#acceptor.ref() && this
  }
  unref() {
    return this.#acceptor.unref() && this
  }
}

const connect = (...args) => new Socket(addressOf(args)).connect(...args)
const isIPv4 = (text) => /^((25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)(\.(?!$)|$)){4}$/.test(text)
const isIPv6 = (text) => /^[\da-f.]*:[\da-f:.]+$/i.test(text) && URL.canParse(`http://[${text}]`)

module.exports = {
  ...{
    Socket: callable(Socket),
    Stream: Socket,
    Server: callable(Server),
    connect,
    createConnection: connect,
    isIPv4,
    isIPv6,
  },
  ...{ getDefaultAutoSelectFamily: () => false, setDefaultAutoSelectFamily() {} },
  ...{ getDefaultAutoSelectFamilyAttemptTimeout: () => 250, setDefaultAutoSelectFamilyAttemptTimeout() {} },
  createServer: (...args) => new Server(...args),
  isIP: (text) => (isIPv4(text) ? 4 : isIPv6(text) ? 6 : 0),
}
