const EventEmitter = require("events/")
const { abortError } = require("internal/system")

const { once } = EventEmitter

module.exports = Object.assign(EventEmitter, {
  errorMonitor: Symbol("events.errorMonitor"),
  captureRejectionSymbol: Symbol.for("nodejs.rejection"),
  getMaxListeners: (emitter) => emitter.getMaxListeners?.() ?? EventEmitter.defaultMaxListeners,
  once: (emitter, name, { signal } = {}) =>
    signal === undefined
      ? once(emitter, name)
      : new Promise((resolve, reject) => {
          const abort = () => reject(abortError(signal))
          if (signal.aborted) return abort()
          signal.addEventListener("abort", abort)
          once(emitter, name)
            .then(resolve, reject)
            .finally(() => signal.removeEventListener("abort", abort))
        }),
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
