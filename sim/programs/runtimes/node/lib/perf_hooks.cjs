const { now } = require("internal/loop")
const { call, nodeError, setup } = require("internal/system")

let entries = []
const observers = new Map()

function record(entry) {
  entries.push(entry)
  for (const [observer, { types, callback }] of observers)
    if (types.includes(entry.entryType)) setImmediate(callback, { getEntries: () => [entry] }, observer)
  return entry
}

function timeOf(mark) {
  const found = typeof mark === "number" ? mark : entries.findLast(({ name }) => name === mark)?.startTime
  if (found === undefined) throw nodeError(12, `The "${mark}" performance mark has not been set`, SyntaxError)
  return found
}

const clearing = (type) => (name) => {
  entries = entries.filter((one) => one.entryType !== type || (name !== undefined && one.name !== name))
}

exports.performance = {
  now: () => now() - setup.started,
  get timeOrigin() {
    return setup.timeOrigin
  },
  eventLoopUtilization({ idle = 0, active = 0 } = {}) {
    const busy = call("usage").cpu_ms
    const since = { idle: Math.max(0, now() - setup.started - busy - idle), active: busy - active }
    return { ...since, utilization: since.active / (since.idle + since.active || 1) }
  },
  mark: (name) => record({ name, entryType: "mark", startTime: now() - setup.started, duration: 0 }),
  measure(name, first, last) {
    const { start = 0, end = now() - setup.started } = Object(first) === first ? first : { start: first, end: last }
    return record({ name, entryType: "measure", startTime: timeOf(start), duration: timeOf(end) - timeOf(start) })
  },
  getEntries: () => [...entries],
  getEntriesByName: (name) => entries.filter((one) => one.name === name),
  getEntriesByType: (type) => entries.filter((one) => one.entryType === type),
  ...{ clearMarks: clearing("mark"), clearMeasures: clearing("measure"), markResourceTiming() {} },
}

/** It hears of marks and measures, and of no garbage collection. */
exports.PerformanceObserver = class PerformanceObserver {
  #callback

  constructor(callback) {
    this.#callback = callback
  }
  observe({ type, entryTypes = [type] }) {
    observers.set(this, { types: entryTypes, callback: this.#callback })
  }
  disconnect() {
    observers.delete(this)
  }
}

/** A histogram without samples: taking them would wake an idle server. */
exports.monitorEventLoopDelay = () => ({
  ...{ count: 0, min: 0, max: 0, mean: Number.NaN, stddev: Number.NaN, exceeds: 0, percentile: () => 0 },
  ...{ enable: () => true, disable: () => true, reset() {} },
})

exports.constants = Object.fromEntries(
  Object.entries({ MINOR: 1, MAJOR: 4, INCREMENTAL: 8, WEAKCB: 16 }).map(([kind, bit]) => [
    `NODE_PERFORMANCE_GC_${kind}`,
    bit,
  ]),
)
