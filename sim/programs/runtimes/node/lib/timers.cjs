const { Handle, immediates, now, timers } = require("internal/loop")
const { abortError, nodeError } = require("internal/system")

let lastId = 0

function bound(callback, args) {
  if (typeof callback !== "function")
    throw nodeError("ERR_INVALID_ARG_TYPE", 'The "callback" argument must be of type function', TypeError)
  return () => callback(...args)
}

class Timeout extends Handle {
  #id = ++lastId
  #isClosed = false

  constructor(callback, delay, repeats) {
    super(() => {
      if (repeats) this.refresh()
      callback()
    })
    this._idleTimeout = delay >= 1 && delay < 2 ** 31 ? Math.trunc(delay) : 1
    this.refresh()
  }
  refresh() {
    if (this.at !== undefined) this.#remove()
    this.at = now() + this._idleTimeout
    if (!this.#isClosed) timers.splice(timers.findLastIndex(({ at }) => at <= this.at) + 1, 0, this)
    return this
  }
  close() {
    this.#isClosed = true
    this.#remove()
    return this
  }
  #remove() {
    const index = timers.indexOf(this)
    if (index >= 0) timers.splice(index, 1)
  }
  [Symbol.toPrimitive]() {
    return this.#id
  }
}

exports.setTimeout = (callback, delay, ...args) => new Timeout(bound(callback, args), delay, false)
exports.setInterval = (callback, delay, ...args) => new Timeout(bound(callback, args), delay, true)
exports.setImmediate = (callback, ...args) => {
  const immediate = new Handle(bound(callback, args))
  immediates.add(immediate)
  return immediate
}
exports.clearTimeout = (timer) => {
  if (timer) (timer instanceof Timeout ? timer : timers.find((one) => +one === +timer))?.close()
}
exports.clearInterval = exports.clearTimeout
exports.clearImmediate = (immediate) => void immediates.delete(immediate)

exports.promises = {
  setTimeout: (delay, value, { signal, ref } = {}) =>
    new Promise((resolve, reject) => {
      if (signal?.aborted) throw abortError(signal)
      const timer = exports.setTimeout(resolve, delay, value)
      if (ref === false) timer.unref()
      signal?.addEventListener("abort", () => timer.close() && reject(abortError(signal)))
    }),
  setImmediate: (value) => new Promise((resolve) => exports.setImmediate(resolve, value)),
  scheduler: { wait: (delay) => exports.promises.setTimeout(delay), yield: () => exports.promises.setImmediate() },
  async *setInterval(...args) {
    for (;;) yield await exports.promises.setTimeout(...args)
  },
}
for (const name of ["setTimeout", "setImmediate"])
  exports[name][Symbol.for("nodejs.util.promisify.custom")] = exports.promises[name]
