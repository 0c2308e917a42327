const { now } = require("internal/loop")
const { setup } = require("internal/system")

exports.performance = {
  now: () => now() - setup.started,
  get timeOrigin() {
    return setup.started
  },
  ...{ mark() {}, measure() {}, clearMarks() {}, clearMeasures() {} },
}
