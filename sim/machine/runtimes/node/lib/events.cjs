const EventEmitter = require("events/")

module.exports = Object.assign(EventEmitter, {
  errorMonitor: Symbol("events.errorMonitor"),
  getEventListeners: (emitter, name) => emitter.listeners?.(name) ?? [],
  addAbortListener(signal, listener) {
    signal.addEventListener("abort", listener, { once: true })
    return { [Symbol.dispose]: () => signal.removeEventListener("abort", listener) }
  },
  setMaxListeners(count, ...emitters) {
    for (const emitter of emitters) emitter.setMaxListeners?.(count)
  },
  on(emitter, name, { close = [] } = {}) {
    const queue = new (require("node:stream").Readable)({ objectMode: true, read() {} })
    const push = (...args) => queue.push(args)
    emitter.on(name, push).once("error", (error) => queue.destroy(error))
    for (const end of close) emitter.once(end, () => queue.push(null))
    return queue.once("close", () => emitter.off(name, push))[Symbol.asyncIterator]()
  },
})
