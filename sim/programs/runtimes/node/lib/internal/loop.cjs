// The event loop, with Node's phases: timers, poll, immediates; and after each callback ticks and promise jobs.
const context = require("internal/context")
const { call } = require("internal/system")

const now = () => call("monotonic")
const ticks = []
const rejections = new Map()

/** Something that the loop waits for, and that keeps the process alive unless it is unreferenced. */
class Handle {
  #isReferenced = true

  constructor(run) {
    this.run = context.bound(run)
  }
  ref() {
    this.#isReferenced = true
    return this
  }
  unref() {
    this.#isReferenced = false
    return this
  }
  hasRef() {
    return this.#isReferenced
  }
}

/** Handles with the time `at` which they are due, the next first. */
const timers = []
const immediates = new Set()
/** Handles by descriptor, and by process ID. */
const [readers, writers, children] = [new Map(), new Map(), new Map()]

function guarded(act, ...args) {
  try {
    act(...args)
    return true
  } catch (error) {
    process._fatalException(error, "uncaughtException")
    return false
  }
}

/** Runs a callback, and all that follows from it at once. */
function turn(act, ...args) {
  guarded(act, ...args)
  for (;;) {
    while (ticks.length > 0) for (const tick of ticks.splice(0)) guarded(tick)
    if (!guarded(context.runJobs) || ticks.length > 0) continue
    if (rejections.size === 0) return
    for (const [promise, reason] of rejections) {
      rejections.delete(promise)
      guarded(
        () =>
          process.emit("unhandledRejection", reason, promise) || process._fatalException(reason, "unhandledRejection"),
      )
    }
  }
}

const isAlive = () =>
  [readers, timers, immediates, writers, children].some((all) => all.values().some((one) => one.hasRef()))

function run(onSignal) {
  while (isAlive()) {
    for (const begun = now(); timers.length > 0 && timers[0].at <= begun; ) turn(timers.shift().run)
    if (!isAlive()) return
    const timeout = immediates.size > 0 ? 0 : timers.length > 0 ? timers[0].at - now() : null
    const { readable, writable, signals, exits } = call("poll", [...readers.keys()], [...writers.keys()], timeout)
    for (const fd of writable) if (writers.has(fd)) turn(writers.get(fd).run)
    for (const fd of readable) if (readers.has(fd)) turn(readers.get(fd).run)
    for (const signal of signals) turn(onSignal, signal)
    for (const [pid, ...how] of exits) if (children.has(pid)) turn(children.get(pid).run, ...how)
    for (const immediate of [...immediates]) if (immediates.delete(immediate)) turn(immediate.run)
  }
}

function trackRejection(promise, reason, isHandled) {
  if (isHandled) rejections.delete(promise)
  else rejections.set(promise, reason)
}

/** Why a promise was rejected that nobody has handled. It counts as handled then, as do those that it was rejected for. */
function takeRejection(promise) {
  const reason = rejections.get(promise)
  for (const [other, its] of rejections) if (its === reason) rejections.delete(other)
  return reason
}

module.exports = {
  takeRejection,
  Handle,
  ticks,
  timers,
  immediates,
  readers,
  writers,
  children,
  now,
  turn,
  run,
  isAlive,
  trackRejection,
}
