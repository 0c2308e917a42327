// A stand-in for the package redis up to version 3: callbacks.
const RedisConnection = require("packages/redis-connection")

class RedisClient extends RedisConnection {
  get connected() {
    return this.isReady
  }
  end() {
    this.disconnect()
  }
}

RedisConnection.addCommands(
  RedisClient,
  (name) => [name.toLowerCase(), name.toUpperCase()],
  (reply, given, client) => {
    const callback = given ?? ((error) => error && client.failed(error))
    reply.then(
      (value) => process.nextTick(callback, null, value),
      (error) => process.nextTick(callback, error),
    )
    return true
  },
)

module.exports = {
  RedisClient,
  createClient: (...args) => new RedisClient(args).open(),
  print: (error, reply) => console.log(error ? String(error) : `Reply: ${reply}`),
}
