// node:test. Tests run one after the other, and are reported as the reporter `spec` does.
const assert = require("node:assert")
const { inspect } = require("node:util")
const context = require("internal/context")
const { setup } = require("internal/system")

const counts = { tests: 0, suites: 0, pass: 0, fail: 0, cancelled: 0, skipped: 0, todo: 0 }

/** With a second parameter, it gets a callback. */
const finish = (run, argument) =>
  new Promise((resolve, reject) => {
    if (run.length < 2) resolve(run.call(argument, argument))
    else run.call(argument, argument, (error) => (error ? reject(error) : resolve()))
  })

function mocks() {
  const made = []
  function fn(original = () => {}, given = original) {
    let implementation = given
    const calls = []
    function mocked(...args) {
      const call = { arguments: args, this: this }
      calls.push(call)
      return Object.assign(call, { result: implementation.apply(this, args) }).result
    }
    const mockImplementation = (next) => {
      implementation = next
    }
    const restore = () => mockImplementation(original)
    mocked.mock = {
      calls,
      mockImplementation,
      restore,
      callCount: () => calls.length,
      resetCalls: () => calls.splice(0),
    }
    made.push(mocked)
    return mocked
  }
  const restoreAll = () => made.splice(0).map(({ mock }) => mock.restore())
  const method = (object, name, given) => Object.assign(object, { [name]: fn(object[name], given) })[name]
  return { fn, method, restoreAll, reset: restoreAll }
}

class Test {
  hooks = { before: [], after: [], beforeEach: [], afterEach: [] }
  errors = []
  hasFailed = false
  hasChildren = false

  constructor(parent, args, more) {
    this.body = args.find((arg) => typeof arg === "function") ?? (() => {})
    const name = typeof args[0] === "string" ? args[0] : this.body.name || "<anonymous>"
    Object.assign(this, { parent, name, indent: parent?.parent ? `${parent.indent}  ` : "" })
    this.options = { ...args.find((arg) => typeof arg === "object"), ...more }
    // Its children wait until it is open.
    this.queue = new Promise((resolve) => Object.assign(this, { open: resolve }))
  }

  add(args, more) {
    const child = new Test(this, args, more)
    const declared = child.options.isSuite && !child.options.skip && child.attempt(() => within(child, child.body))
    this.queue = this.queue.then(() => declared).then(() => child.run())
    return this.queue
  }

  async attempt(run) {
    try {
      await run()
    } catch (error) {
      this.errors.push(error)
    }
  }

  async runHooks(hooks, api) {
    for (const hook of hooks) await this.attempt(() => finish(hook, api))
  }

  inherited(kind) {
    return this.parent ? [...this.parent.inherited(kind), ...this.parent.hooks[kind]] : []
  }

  async runChildren(api) {
    await this.runHooks(this.hooks.before, api)
    this.open()
    for (let last; last !== this.queue; await last) last = this.queue
    await this.runHooks(this.hooks.after, api)
  }

  async run() {
    const { parent, options, name } = this
    if (parent.parent && !parent.hasChildren) console.log(`${parent.indent}▶ ${parent.name}`)
    parent.hasChildren = true
    if (parent.options.isSuite && parent.errors.length > 0) this.hasFailed = true
    const api = {
      ...{ name, assert, mock: mocks(), diagnostic: (text) => console.log(`${this.indent}ℹ ${text}`) },
      ...Object.fromEntries(Object.entries(this.hooks).map(([kind, list]) => [kind, (hook) => void list.push(hook)])),
      test: (...args) => this.add(args),
      skip: () => Object.assign(options, { skip: true }),
      todo: () => Object.assign(options, { todo: true }),
    }
    const begun = Date.now()
    running.push(this)
    if (options.isSuite) await this.runChildren(api)
    else if (!options.skip) {
      await this.runHooks(this.inherited("beforeEach"), api)
      this.open()
      await this.attempt(() => within(this, () => this.limited(finish(this.body, api))))
      await this.runChildren(api)
      await this.runHooks(this.inherited("afterEach").reverse(), api)
      api.mock.restoreAll()
    }
    running.pop()
    this.report(Date.now() - begun)
  }

  /** It also ends with its timeout, or by an error that nobody has caught. */
  limited(promise) {
    const { timeout } = this.options
    return new Promise((resolve, reject) => {
      this.abort = reject
      const timer = timeout && setTimeout(reject, timeout, `test timed out after ${timeout}ms`)
      promise.then(resolve, reject).finally(() => clearTimeout(timer))
    })
  }

  report(duration_ms) {
    const { skip, todo, isSuite } = this.options
    const fails = !skip && (this.hasFailed || this.errors.length > 0)
    counts[isSuite ? "suites" : "tests"]++
    if (!isSuite) counts[skip ? "skipped" : todo ? "todo" : fails ? "fail" : "pass"]++
    if (fails && !todo) this.parent.hasFailed = true
    const note = skip ? " # SKIP" : todo ? " # TODO" : ""
    console.log(`${this.indent}${skip ? "﹣" : fails ? "✖" : "✔"} ${this.name} (${duration_ms}ms)${note}`)
    for (const error of this.errors) console.log(inspect(error).replace(/^/gm, `${this.indent}  `))
  }
}

const root = new Test(undefined, [])
const running = []
let hasBegun = false

function within(test, run) {
  context.track()
  return context.bound(run, new Map(context.current).set(Test, test))()
}

function begin() {
  hasBegun = true
  let isOver = false
  setImmediate(async () => {
    await root.runChildren({})
    for (const error of root.errors) console.log(error)
    isOver = true
  })
  process.on("uncaughtException", (error) => {
    const { abort } = running.at(-1) ?? {}
    if (abort === undefined) throw error
    abort(error)
  })
  process.on("beforeExit", () =>
    running.at(-1)?.abort?.("Promise resolution is still pending but the event loop has already resolved"),
  )
  process.on("exit", () => {
    if (root.hasFailed || root.errors.length > 0 || running.length > 0 || !isOver) process.exitCode ||= 1
    const report = process.env.NODE_TEST_COUNTS
    if (report) require("node:fs").writeFileSync(report, JSON.stringify(counts))
    else summarise(counts)
  })
}

function summarise(all) {
  for (const [name, count] of Object.entries({ ...all, duration_ms: Date.now() - setup.timeOrigin }))
    console.log(`ℹ ${name} ${count}`)
}

function current() {
  if (!hasBegun) begin()
  return context.current.get(Test) ?? root
}

function declaration(isSuite) {
  const declare =
    (more) =>
    (...args) =>
      current().add(args, { isSuite, ...more })
  return Object.assign(declare(), { skip: declare({ skip: true }), todo: declare({ todo: true }), only: declare() })
}

const [test, describe] = [false, true].map(declaration)
for (const kind of Object.keys(root.hooks)) test[kind] = (hook) => void current().hooks[kind].push(hook)

module.exports = Object.assign(test, { test, it: test, describe, suite: describe, mock: mocks() })
Object.defineProperty(test, "_report", { value: { counts, summarise } })
