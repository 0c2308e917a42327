const context = require("internal/context")
const { notSimulated } = require("internal/system")

exports.AsyncResource = class AsyncResource {
  #context = context.current

  static bind = (run) => context.bound(run)
  bind(run) {
    return context.bound(run, this.#context)
  }
  runInAsyncScope(run, self, ...args) {
    return this.bind(run).apply(self, args)
  }
  emitDestroy() {
    return this
  }
}

exports.AsyncLocalStorage = class AsyncLocalStorage {
  static bind = (run) => context.bound(run)
  static snapshot = () => context.bound((run, ...args) => run(...args))

  #with(store) {
    context.track()
    return new Map(context.current).set(this, store)
  }
  getStore() {
    return context.current.get(this)
  }
  run(store, run, ...args) {
    return context.bound(run, this.#with(store))(...args)
  }
  exit(run, ...args) {
    return this.run(undefined, run, ...args)
  }
  enterWith(store) {
    context.switchTo(this.#with(store))
  }
  disable() {
    this.enterWith(undefined)
  }
}

exports.createHook = () => ({
  enable() {
    throw notSimulated("async_hooks.createHook")
  },
  disable() {},
})
