/*
 * The stores of AsyncLocalStorage that belong to the code that runs. The engine has no hooks into promises, so two things stand for them, from the
 * first store on. Markers in its queue of jobs tell in which context a job was queued. And as `await` and `then` both read a promise's
 * `constructor`, a getter there adds a reaction just before theirs, which hands their context on.
 */
const { host } = require("internal/host")

const { then } = Promise.prototype
/** The context of the jobs before each marker in the queue. */
const segments = []
let [isTracking, isOwnRead, wasMarker] = [false, false, false]
let handedOn

const context = { current: new Map(), switchTo, bound, runJobs, track }

function endOfSegment() {
  segments.shift()
  wasMarker = true
}

function mark() {
  segments.push(context.current)
  queueMicrotask(endOfSegment)
}

/** Returns the context that it leaves. */
function switchTo(next) {
  const before = context.current
  if (next !== before) mark()
  context.current = next
  return before
}

/** A function that runs in the context of now. */
function bound(run, own = context.current) {
  return function (...args) {
    const before = switchTo(own)
    try {
      return run.apply(this, args)
    } finally {
      switchTo(before)
    }
  }
}

function runJobs() {
  if (!isTracking) host("jobs")
  if (!isTracking) return
  const outer = context.current
  mark()
  try {
    while (segments.length > 0) {
      context.current = handedOn ?? segments[0]
      handedOn = undefined
      wasMarker = false
      host("job")
      if (!wasMarker) mark()
    }
  } finally {
    context.current = outer
  }
}

function quietly(run) {
  isOwnRead = true
  try {
    return run()
  } finally {
    isOwnRead = false
  }
}

function track() {
  if (isTracking) return
  isTracking = true
  host("stop jobs")
  const { resolve } = Promise
  Promise.resolve = function (value) {
    return quietly(() => resolve.call(this, value))
  }
  Object.defineProperty(Promise.prototype, "constructor", {
    configurable: true,
    get() {
      if (isOwnRead || this === Promise.prototype) return Promise
      const own = context.current
      const handOn = () => {
        handedOn = own
      }
      try {
        quietly(() => then.call(this, handOn, handOn))
      } catch {
        // It only inherits from Promise.
      }
      return Promise
    },
    set(value) {
      Object.defineProperty(this, "constructor", { value, writable: true, configurable: true })
    },
  })
}

module.exports = context
