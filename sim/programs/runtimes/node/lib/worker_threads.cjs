// There is one thread. Ports carry messages within it.
const EventEmitter = require("node:events")
const { notSimulated } = require("internal/system")

class MessageEvent extends Event {
  constructor(type, { data = null } = {}) {
    super(type)
    this.data = data
  }
}

const peers = new WeakMap()

class MessagePort extends EventEmitter {
  #target = new EventTarget()

  postMessage(value) {
    const [peer, data] = [peers.get(this), structuredClone(value)]
    if (peer) setImmediate(() => peer.#receive(data))
  }
  #receive(data) {
    const event = new MessageEvent("message", { data })
    this.emit("message", data)
    this.onmessage?.(event)
    this.#target.dispatchEvent(event)
  }
  addEventListener(...args) {
    this.#target.addEventListener(...args)
  }
  removeEventListener(...args) {
    this.#target.removeEventListener(...args)
  }
  close() {
    for (const port of [peers.get(this), this]) if (peers.delete(port)) setImmediate(() => port.emit("close"))
  }
  start() {}
  ref() {}
  unref() {}
}

class MessageChannel {
  port1 = new MessagePort()
  port2 = new MessagePort()

  constructor() {
    peers.set(this.port1, this.port2).set(this.port2, this.port1)
  }
}

module.exports = {
  ...{ MessageChannel, MessagePort, MessageEvent, isMainThread: true, threadId: 0, parentPort: null, workerData: null },
  markAsUncloneable() {},
  Worker: function Worker() {
    throw notSimulated("worker_threads.Worker")
  },
}
