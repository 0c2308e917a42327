// Stands for the package with which pino runs its transports in a thread: they run in the program's own.
const EventEmitter = require("node:events")

module.exports = class ThreadStream extends EventEmitter {
  #destination
  #early = []
  ready = false

  constructor({ filename, workerData }) {
    super()
    require("internal/host")
      .host("script", `import(${JSON.stringify(filename)})`, "node:internal/esm")
      .then((module) => (module.default?.default ?? module.default)(workerData))
      .then((destination) => {
        this.#destination = destination.on("error", (error) => this.emit("error", error))
        for (const line of this.#early.splice(0)) destination.write(line)
        Object.assign(this, { ready: true }).emit("ready")
      })
      .catch((error) => this.emit("error", error))
  }
  write(line) {
    return this.ready ? this.#destination.write(line) : this.#early.push(line) > 0
  }
  end() {
    if (this.ready) this.#destination.end(() => this.emit("close"))
    else this.once("ready", () => this.end())
  }
  flush(done) {
    if (done) setImmediate(done)
  }
  flushSync() {}
  ref() {}
  unref() {}
}
