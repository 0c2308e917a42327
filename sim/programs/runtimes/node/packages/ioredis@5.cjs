// A stand-in for the package ioredis.
const RedisConnection = require("packages/redis-connection")

class Redis extends RedisConnection {
  static Redis = Redis
  static default = Redis

  constructor(...args) {
    super(args)
    this.duplicate = () => new Redis(...args)
    this.open()
  }
  get status() {
    return this.isReady ? "ready" : this.isOpen ? "connecting" : "end"
  }
  failed(error) {
    if (this.listenerCount("error") > 0) super.failed(error)
    else console.error("[ioredis] Unhandled error event:", error.stack)
  }
}

RedisConnection.addCommands(
  Redis,
  (name) => [name.toLowerCase()],
  (reply, callback) => (callback ? reply.then((value) => callback(null, value), callback) : reply),
)

module.exports = Redis
