const { _isDeepEqual: isDeepEqual, inspect, isDeepStrictEqual } = require("node:util")

class AssertionError extends Error {
  constructor({ message, ...more }) {
    super(message)
    Object.assign(this, { code: "ERR_ASSERTION" }, more)
  }
}
AssertionError.prototype.name = "AssertionError"

function fail(message = "Failed", more = {}) {
  throw message instanceof Error ? message : new AssertionError({ message, ...more })
}

const ok = (value, message) => void (value || fail(message ?? "The expression evaluated to a falsy value"))

// biome-ignore lint/suspicious/noDoubleEquals: what assert.equal means
const loosely = (a, b) => a == b
const comparisons = [
  ["equal", "notEqual", loosely],
  ["strictEqual", "notStrictEqual", Object.is],
  ["deepEqual", "notDeepEqual", (a, b) => isDeepEqual(a, b, loosely)],
  ["deepStrictEqual", "notDeepStrictEqual", isDeepStrictEqual],
  ["match", "doesNotMatch", (text, pattern) => pattern.test(text)],
]
for (const [name, opposite, holds] of comparisons)
  for (const operator of [name, opposite])
    ok[operator] = (actual, expected, message) => {
      if (holds(actual, expected) !== (operator === name))
        fail(message ?? `Expected ${inspect(actual)} ${operator} ${inspect(expected)}`, { actual, expected, operator })
    }

function isExpected(error, expected) {
  if (expected instanceof RegExp) return expected.test(error)
  if (typeof expected === "function")
    return (
      (expected.prototype && error instanceof expected) ||
      (!(expected.prototype instanceof Error) && expected(error) === true)
    )
  if (typeof expected !== "object") return true
  return Object.entries(expected).every(([key, value]) =>
    value instanceof RegExp ? value.test(error[key]) : isDeepStrictEqual(error[key], value),
  )
}

Object.assign(ok, {
  ...{ ok, fail, AssertionError },
  ifError: (error) => ok(error === undefined || error === null, error),
  doesNotThrow: (run) => void run(),
  doesNotReject: async (run) => void (await (run.then ? run : run())),
  throws(run, expected) {
    try {
      run()
    } catch (error) {
      return ok(isExpected(error, expected), error)
    }
    return fail("Missing expected exception.")
  },
  rejects: (run, expected) =>
    (run.then ? run : run()).then(
      () => fail("Missing expected rejection."),
      (error) => ok(isExpected(error, expected), error),
    ),
})
ok.strict = Object.assign(ok.bind(), ok, {
  equal: ok.strictEqual,
  notEqual: ok.notStrictEqual,
  deepEqual: ok.deepStrictEqual,
  notDeepEqual: ok.notDeepStrictEqual,
})

module.exports = ok
