const EventEmitter = require("node:events")
const net = require("node:net")
const STATUS_CODES = require("statuses/codes.json")
const { IncomingMessage, Parser } = require("internal/http-incoming")
const { OutgoingMessage, checkUnsent, validateHeaderName, validateHeaderValue } = require("internal/http-outgoing")
const { callable, inheritable, nodeError } = require("internal/system")

class ServerResponse extends OutgoingMessage {
  statusCode = 200
  sendDate = true

  constructor(req) {
    super()
    Object.assign(this, { req, socket: req.socket, _hasBody: req.method !== "HEAD" })
    this.useChunkedEncodingByDefault = req.httpVersionMinor > 0
    this.shouldKeepAlive = req.httpVersionMinor > 0 && !/close/i.test(req.headers?.connection)
  }
  _implicitHeader() {
    this.writeHead(this.statusCode)
  }
  writeHead(status, reason, headers = typeof reason === "string" ? undefined : reason) {
    checkUnsent(this, "write")
    if (!(status >= 100 && status <= 999))
      throw nodeError("ERR_HTTP_INVALID_STATUS_CODE", `Invalid status code: ${status}`, RangeError)
    this.statusCode = Number(status)
    this.statusMessage = typeof reason === "string" ? reason : this.statusMessage || STATUS_CODES[status] || "unknown"
    if (Array.isArray(headers))
      for (let all = headers.flat(), at = 0; at < all.length; at += 2) this.appendHeader(all[at], all[at + 1])
    else for (const [name, value] of Object.entries(headers ?? {})) this.setHeader(name, value)
    this._hasBody &&= this.statusCode !== 204 && this.statusCode !== 304
    this._storeHeader(`HTTP/1.1 ${status} ${this.statusMessage}`)
    return this
  }
  writeHeader(...args) {
    return this.writeHead(...args)
  }
  assignSocket(socket) {
    this.socket = Object.assign(socket, { _httpMessage: this })
    this.emit("socket", socket)
  }
  detachSocket(socket) {
    socket._httpMessage = null
    this.socket = null
  }
  writeContinue() {
    this.socket.write("HTTP/1.1 100 Continue\r\n\r\n")
  }
}

/** Serves the requests of one connection, one after the other. `_httpMessage` is the response that is under way. */
function serve(server, socket) {
  const closeResponse = () => {
    const response = socket._httpMessage
    socket._httpMessage = null
    if (response) Object.assign(response, { destroyed: true }).emit("close")
  }
  const finished = (request, response) => {
    request.resume()
    closeResponse()
    if (!response.shouldKeepAlive || !server.listening) return socket.destroySoon()
    socket.setTimeout(server.keepAliveTimeout)
    parser.next()
  }
  const listeners = Object.entries({
    error() {},
    end: () => socket.end(),
    close() {
      socket._httpMessage?.req.destroy()
      closeResponse()
    },
    drain: () => socket._httpMessage?.emit("drain"),
    timeout: () => socket._httpMessage?.emit("timeout", socket) || server.emit("timeout", socket) || socket.destroy(),
  })
  const parser = new Parser(socket, {
    error: (error) =>
      server.emit("clientError", error, socket) ||
      socket.end("HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n").destroySoon(),
    head(request) {
      socket.setTimeout(server.timeout)
      if (request.headers.upgrade && server.listenerCount("upgrade") > 0) {
        for (const [name, listener] of listeners) socket.off(name, listener)
        socket._httpMessage = undefined
        return server.emit("upgrade", request, socket, parser.detach())
      }
      const response = new ServerResponse(request)
      socket._httpMessage = response.once("finish", () => process.nextTick(finished, request, response))
      if (request.headers.expect === "100-continue") response.writeContinue()
      server.emit("request", request, response)
      return false
    },
  })
  socket._httpMessage = null
  for (const [name, listener] of listeners) socket.on(name, listener)
}

class Server extends net.Server {
  timeout = 0
  keepAliveTimeout = 5_000
  headersTimeout = 60_000
  requestTimeout = 300_000
  maxRequestsPerSocket = 0

  constructor(options, listener = options) {
    super({ allowHalfOpen: true }, (socket) => serve(this, socket))
    if (typeof listener === "function") this.on("request", listener)
  }
  setTimeout(timeout, callback) {
    this.timeout = timeout
    return callback ? this.on("timeout", callback) : this
  }
  close(callback) {
    this.closeIdleConnections()
    return super.close(callback)
  }
  closeIdleConnections() {
    for (const socket of this._sockets) if (socket._httpMessage === null) socket.destroy()
  }
  closeAllConnections() {
    for (const socket of this._sockets) socket.destroy()
  }
}

/** Each request has a connection of its own. */
class ClientRequest extends OutgoingMessage {
  constructor(...args) {
    super()
    if (typeof args.at(-1) === "function") this.once("response", args.pop())
    const fromUrl = (arg) =>
      typeof arg === "string" || arg instanceof URL ? require("node:url").urlToHttpOptions(new URL(arg)) : arg
    const { protocol, hostname, host, port, path, method, headers, auth, timeout, signal, socketPath } = Object.assign(
      {},
      ...args.map(fromUrl),
    )
    if (protocol && protocol !== "http:")
      throw nodeError("ERR_INVALID_PROTOCOL", `Protocol "${protocol}" not supported. Expected "http:"`, TypeError)
    Object.assign(this, {
      protocol: "http:",
      host: hostname || host || "localhost",
      path: path || "/",
      method: (method || "GET").toUpperCase(),
    })
    for (const [name, value] of Object.entries(headers ?? {})) this.setHeader(name, value)
    if (!this.hasHeader("host"))
      this.setHeader("Host", port && Number(port) !== 80 ? `${this.host}:${port}` : this.host)
    if (auth) this.setHeader("Authorization", `Basic ${Buffer.from(auth).toString("base64")}`)
    this.socket = net.connect({ host: this.host, port: port || 80, path: socketPath, timeout, signal })
    this.#read(this.socket)
  }

  #read(socket) {
    const parser = new Parser(socket, {
      method: this.method,
      error: (error) => socket.destroy(error),
      complete: () => socket.destroy(),
      head: (response) => {
        this.res = Object.assign(response, { req: this })
        if (response.statusCode === 101) return this.emit("upgrade", response, socket, parser.detach())
        if (!this.emit("response", response)) response.resume()
        return false
      },
    })
    for (const name of ["drain", "timeout"]) socket.on(name, () => this.emit(name))
    socket.on("error", (error) => this.res || this.emit("error", error))
    socket.on("close", () => {
      if (!this.res && !socket.errored) this.emit("error", nodeError("ECONNRESET", "socket hang up"))
      this.emit("close")
    })
    process.nextTick(() => this.emit("socket", socket))
  }

  _implicitHeader() {
    this._hasBody = this._contentLength !== 0 || /^P/.test(this.method)
    this._storeHeader(`${this.method} ${this.path} HTTP/1.1`)
  }
  abort() {
    this.aborted = true
    this.destroy()
  }
  setNoDelay() {}
  setSocketKeepAlive() {}
}

class Agent extends EventEmitter {
  constructor(options = {}) {
    super()
    const { keepAlive = false, maxSockets = Infinity } = options
    Object.assign(this, { options, keepAlive, maxSockets, sockets: {}, freeSockets: {}, requests: {} })
  }
  destroy() {}
}

const METHODS =
  `ACL BIND CHECKOUT CONNECT COPY DELETE GET HEAD LINK LOCK M-SEARCH MERGE MKACTIVITY MKCALENDAR MKCOL MOVE NOTIFY OPTIONS PATCH POST
  PROPFIND PROPPATCH PURGE PUT QUERY REBIND REPORT SEARCH SOURCE SUBSCRIBE TRACE UNBIND UNLINK UNLOCK UNSUBSCRIBE`.split(
    /\s+/,
  )

module.exports = {
  ...{
    METHODS,
    STATUS_CODES,
    IncomingMessage: inheritable(IncomingMessage),
    OutgoingMessage: inheritable(OutgoingMessage),
    ServerResponse: inheritable(ServerResponse),
    ClientRequest,
    validateHeaderName,
    validateHeaderValue,
  },
  ...{ Server: callable(Server), Agent: inheritable(Agent), globalAgent: new Agent(), maxHeaderSize: 16_384 },
  createServer: (...args) => new Server(...args),
  request: (...args) => new ClientRequest(...args),
  get: (...args) => new ClientRequest(...args).end(),
}
