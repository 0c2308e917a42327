// A stand-in for the package redis from version 4 on: promises. Like the real one, it reads host and port only below `socket`.
const { once } = require("node:events")
const RedisConnection = require("packages/redis-connection")

const popped = (reply) => reply && { key: reply[0], element: reply[1] }

class RedisClient extends RedisConnection {
  constructor(options = {}) {
    super([{ ...options, host: options.socket?.host, port: options.socket?.port }])
    this.options = options
    this.on("lost", () => this.failed(new Error("Socket closed unexpectedly")))
  }
  async connect() {
    if (this.isOpen) throw new Error("Socket already opened")
    // It keeps trying only if somebody listens to its errors.
    const ready =
      this.listenerCount("error") > 0 ? new Promise((resolve) => this.once("ready", resolve)) : once(this, "ready")
    this.open()
    await ready.catch((error) => this.disconnect().then(() => Promise.reject(error)))
    return this
  }
  duplicate() {
    return new RedisClient(this.options)
  }
  async subscribe(channels, listener) {
    this.on("message", (channel, message) => [channels].flat().includes(channel) && listener(message, channel))
    for (const channel of [channels].flat()) await this.sendCommand(["subscribe", channel])
  }
  blPop = (...args) => this.sendCommand(["blpop", args]).then(popped)
  brPop = (...args) => this.sendCommand(["brpop", args]).then(popped)
  zAdd = (key, members) => this.sendCommand(["zadd", key, [members].flat().map(({ score, value }) => [score, value])])
  close = () => this.quit()
  destroy = () => this.disconnect()
}

RedisConnection.addCommands(
  RedisClient,
  (name) => [name, name.toUpperCase()],
  (reply) => reply,
)

exports.createClient = (options) => new RedisClient(options)
