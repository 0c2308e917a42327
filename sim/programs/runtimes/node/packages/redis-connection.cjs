// What the stand-ins for the packages redis and ioredis share: a connection that queues its commands and comes back by itself.
const EventEmitter = require("node:events")
const net = require("node:net")
const { formatResp, parseResp } = require("../../../protocols/resp.ts")

/** As the package redis writes them; the others have them in lower case. */
const commands =
  `ping echo info select save dbSize flushDb flushAll keys type exists del unlink expire pExpire persist ttl pTTL get mGet set setEx setNX
  getSet mSet strLen incr decr incrBy decrBy rPush lPush lPop rPop blPop brPop lLen lIndex lRange lTrim hSet hmSet hGet hmGet hGetAll hKeys hVals hLen
  hExists hIncrBy hDel sAdd sMembers sIsMember sCard sRem zAdd zIncrBy zScore zCard zRange zRevRange zRem publish subscribe unsubscribe quit`.split(
    /\s+/,
  )

function decode(reply) {
  if (typeof reply === "string") return Buffer.from(reply, "latin1").toString()
  return Array.isArray(reply) ? reply.map(decode) : (reply?.status ?? reply)
}

/** Objects are fields with their values, or options such as `{ EX: 10, NX: true }`. */
function wordsOf(arg) {
  if (Array.isArray(arg)) return arg.flatMap(wordsOf)
  if (arg?.constructor !== Object) return [(Buffer.isBuffer(arg) ? arg : Buffer.from(String(arg))).toString("latin1")]
  return wordsOf(
    Object.entries(arg).map(([name, value]) => (value === true && /^[A-Z]+$/.test(name) ? name : [name, value])),
  )
}

/** `(port, host, options)`, `(url, options)` or `(options)`. */
function optionsOf(args) {
  const options = Object.assign(
    {},
    ...args.map((arg) =>
      typeof arg !== "string" && typeof arg !== "number"
        ? arg
        : { [/^\d+$/.test(arg) ? "port" : /\/\//.test(arg) ? "url" : "host"]: arg },
    ),
  )
  const url = new URL(options.url?.replace(/^\/\//, "redis://") ?? "redis://")
  return {
    host: url.hostname || options.host || "127.0.0.1",
    port: url.port || options.port || 6379,
    password: decodeURIComponent(url.password) || options.password,
    database: url.pathname.slice(1) || options.db || options.database,
  }
}

class RedisConnection extends EventEmitter {
  #options
  #socket
  #retry
  #attempts = 0
  #queued = []
  #sent = []
  #channels = new Set()
  isOpen = false
  isReady = false

  constructor(args) {
    super()
    this.#options = optionsOf(args)
  }

  open() {
    let received = ""
    this.isOpen = true
    this.#socket = net.connect(this.#options, () => this.#connected())
    this.#socket.on("error", (error) => this.failed(error)).on("close", () => this.#closed())
    this.#socket.on("data", (chunk) => {
      received += chunk.toString("latin1")
      for (let found = parseResp(received); found; found = parseResp(received)) {
        received = received.slice(found[1])
        this.#replied(decode(found[0]))
      }
    })
    return this
  }

  failed(error) {
    this.emit("error", error)
  }

  #connected() {
    const { password, database } = this.#options
    this.isReady = true
    this.#attempts = 0
    const first = [
      password && ["auth", password],
      database && ["select", database],
      ...[...this.#channels].map((one) => ["subscribe", one]),
    ]
    for (const words of first) if (words) this.sendCommand(words).catch((error) => this.failed(error))
    for (const send of this.#queued.splice(0)) send()
    this.emit("connect")
    this.emit("ready")
  }

  #closed() {
    const wasReady = this.isReady
    this.isReady = false
    for (const { reject } of this.#sent.splice(0)) reject(new Error("Connection is closed."))
    if (this.isOpen)
      this.#retry = setTimeout(() => this.open().emit("reconnecting"), Math.min(50 * ++this.#attempts, 2_000))
    if (this.isOpen && wasReady) this.emit("lost")
    if (!this.isOpen) this.emit("end")
  }

  #replied(reply) {
    if (this.#channels.size > 0 && reply?.[0] === "message") return this.emit(...reply)
    if (reply?.[0] === "subscribe") this.#channels.add(reply[1])
    if (reply?.[0] === "unsubscribe") this.#channels.delete(reply[1])
    const waiter = this.#sent.shift()
    return reply?.error ? waiter?.reject(new Error(reply.error)) : waiter?.resolve(reply)
  }

  async sendCommand(args) {
    if (!this.isOpen) throw new Error("The client is closed")
    const [name] = args
    const reply = await new Promise((resolve, reject) => {
      const send = () => this.#sent.push({ resolve, reject }) && this.#socket.write(formatResp(wordsOf(args)), "latin1")
      if (this.isReady) send()
      else this.#queued.push(send)
    })
    if (name === "quit") this.disconnect()
    return name === "hgetall"
      ? Object.fromEntries(reply.flatMap((field, at) => (at % 2 ? [] : [[field, reply[at + 1]]])))
      : reply
  }

  async disconnect() {
    this.isOpen = false
    clearTimeout(this.#retry)
    this.#socket?.destroy()
  }

  /** Gives a subclass a method for each command that it has none for. */
  static addCommands(Client, namesOf, run) {
    for (const command of commands)
      for (const name of namesOf(command))
        Client.prototype[name] ??= function (...args) {
          const callback = typeof args.at(-1) === "function" ? args.pop() : undefined
          return run(
            this.sendCommand([command.toLowerCase(), ...args.filter((arg) => arg !== undefined)]),
            callback,
            this,
          )
        }
  }
}

module.exports = RedisConnection
