// Workers share the ports at which they listen: whoever comes first takes a connection.
const { fork } = require("node:child_process")
const EventEmitter = require("node:events")
const { setup } = require("internal/system")

class Worker extends EventEmitter {
  exitedAfterDisconnect = false

  constructor(id, own) {
    super()
    Object.assign(this, { id, process: own })
  }
  send(...args) {
    return this.process.send(...args)
  }
  disconnect() {
    this.exitedAfterDisconnect = true
    this.process.disconnect()
  }
  kill(signal) {
    this.exitedAfterDisconnect = true
    process.kill(this.process.pid, signal)
  }
  isConnected() {
    return this.process.connected
  }
}

const isWorker = setup.isWorker !== undefined
let lastId = 0

const cluster = Object.assign(new EventEmitter(), {
  ...{ Worker, isWorker, isPrimary: !isWorker, isMaster: !isWorker, settings: {} },
  ...(isWorker ? { worker: new Worker(Number(setup.isWorker), process) } : { workers: {} }),
  setupPrimary: (settings) => void Object.assign(cluster.settings, settings),
  fork(variables) {
    const { exec = process.argv[1], args = process.argv.slice(2), silent } = cluster.settings
    const env = { ...process.env, ...variables, NODE_UNIQUE_ID: ++lastId }
    const worker = new Worker(lastId, fork(exec, args, { env, silent }))
    cluster.workers[worker.id] = worker
    worker.process.on("exit", () => delete cluster.workers[worker.id])
    for (const [from, name] of [["spawn", "fork"], ["spawn", "online"], ["message"], ["disconnect"], ["exit"]])
      worker.process.on(from, (...given) => {
        worker.emit(name ?? from, ...given)
        cluster.emit(name ?? from, worker, ...given)
      })
    return worker
  },
  disconnect() {
    for (const worker of Object.values(cluster.workers)) worker.disconnect()
  },
})

module.exports = cluster
