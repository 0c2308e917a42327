const { notSimulated } = require("internal/system")

exports.AsyncResource = class AsyncResource {
  static bind = (run) => run
  bind(run) {
    return run
  }
  runInAsyncScope(run, self, ...args) {
    return run.apply(self, args)
  }
  emitDestroy() {
    return this
  }
}

/** The engine has no hooks into `await`: a store would get lost, or be another request's. */
exports.AsyncLocalStorage = class AsyncLocalStorage {
  getStore() {}
  run() {
    throw notSimulated("AsyncLocalStorage")
  }
}
