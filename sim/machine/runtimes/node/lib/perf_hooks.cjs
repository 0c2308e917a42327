const { now } = require("internal/loop")
const { call, setup } = require("internal/system")

exports.performance = {
  now: () => now() - setup.started,
  get timeOrigin() {
    return setup.started
  },
  eventLoopUtilization({ idle = 0, active = 0 } = {}) {
    const busy = call("usage").cpu_ms
    const since = { idle: Math.max(0, now() - setup.started - busy - idle), active: busy - active }
    return { ...since, utilization: since.active / (since.idle + since.active || 1) }
  },
  ...{ mark() {}, measure() {}, clearMarks() {}, clearMeasures() {} },
}
