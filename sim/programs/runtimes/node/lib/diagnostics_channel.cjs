const channels = new Map()

class Channel {
  #subscribers = new Set()

  constructor(name) {
    this.name = name
  }
  get hasSubscribers() {
    return this.#subscribers.size > 0
  }
  subscribe(subscriber) {
    this.#subscribers.add(subscriber)
  }
  unsubscribe(subscriber) {
    return this.#subscribers.delete(subscriber)
  }
  publish(message) {
    for (const subscriber of this.#subscribers) subscriber(message, this.name)
  }
}

const untraced = (run, _, self, ...args) => run.apply(self, args)

exports.channel = (name) => channels.get(name) ?? channels.set(name, new Channel(name)).get(name)
exports.subscribe = (name, subscriber) => exports.channel(name).subscribe(subscriber)
exports.unsubscribe = (name, subscriber) => exports.channel(name).unsubscribe(subscriber)
exports.hasSubscribers = (name) => exports.channel(name).hasSubscribers
exports.Channel = Channel
exports.tracingChannel = (name) => ({
  ...Object.fromEntries(
    ["start", "end", "asyncStart", "asyncEnd", "error"].map((event) => [
      event,
      new Channel(`tracing:${name}:${event}`),
    ]),
  ),
  hasSubscribers: false,
  traceSync: untraced,
  tracePromise: untraced,
  traceCallback: (run, _, ...more) => untraced(run, ...more),
})
