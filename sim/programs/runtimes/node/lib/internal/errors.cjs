// V8's stack traces and messages, which packages parse and people search for.
const { call } = require("internal/system")

const rewordings = [
  [
    /^cannot (read|set) property '(.*)' of (undefined|null)$/,
    (_, verb, name, value) =>
      `Cannot ${verb} properties of ${value} (${verb === "set" ? "setting" : "reading"} '${name}')`,
  ],
  [/^(\S+) is not initialized$/, "Cannot access '$1' before initialization"],
  [/^circular reference$/, "Converting circular structure to JSON"],
  [/^invalid array length$/, "Invalid array length"],
  [/^unexpected token: 'undefined'$/, '"undefined" is not valid JSON'],
  [/^Path must be a string\./, 'The "path" argument must be of type string.'],
]

/** What stands before the first line of a module. */
const wrapper = "(function (exports, require, module, __filename, __dirname) { "
/** Columns that are not the file's, by file. */
const offsets = new Map()

Error.prepareStackTrace = (_, sites) => sites
const CallSite = Object.getPrototypeOf(new Error().stack[0])
const { getColumnNumber } = CallSite
const no = () => false
Object.assign(CallSite, {
  ...{ isEval: no, isConstructor: no, isAsync: no, isPromiseAll: no, isToplevel: () => true },
  ...{ getThis() {}, getEvalOrigin() {}, getTypeName: () => null, getMethodName: () => null },
  getColumnNumber() {
    return Math.max(
      1,
      getColumnNumber.call(this) - (this.getLineNumber() === 1 ? (offsets.get(this.getFileName()) ?? 0) : 0),
    )
  },
  toString() {
    const place = this.isNative()
      ? "<anonymous>"
      : `${this.getFileName()}:${this.getLineNumber()}:${this.getColumnNumber()}`
    return this.getFunctionName() ? `${this.getFunctionName()} (${place})` : place
  },
})

/**
 * The name of what was called and is no function. The engine only knows where that name, or the last argument, begins. Undefined: it could be
 * either.
 */
function calleeAt(site) {
  const path = site?.getFileName()
  if (!path?.startsWith("/") || call("type", path) !== "file") return undefined
  const lines = call("readText", path).split("\n", site.getLineNumber())
  const [line = "", column] = [lines.pop(), site.getColumnNumber() - 1]
  let before = [...lines.slice(-5), line.slice(0, column)].join("\n").slice(-300)
  const [called] = /^[\w$.]+(?=\()/.exec(line.slice(column)) ?? []
  const own = called && /[\w$.]*$/.exec(before)[0] + called
  for (const closed = /\([^()]*\)/g; closed.test(before); ) before = before.replace(closed, "<>")
  const [, outer] = /([\w$.]+)\([^();{}]*$/.exec(before) ?? []
  const name = own ? (/^(console\.|if$|undefined$)/.test(outer) ? own : undefined) : outer
  return name?.startsWith(".") ? `(intermediate value)${name}` : name
}

const isShown = (site) => !site.isNative() && !/^node:internal\/(system|bootstrap)/.test(site.getFileName())

Error.stackTraceLimit = 12
Error.prepareStackTrace = (error, sites) => {
  if (typeof Error.prepareStackTrace === "function") return Error.prepareStackTrace(error, sites)
  const callee = error.message === "not a function" && calleeAt(sites[0])
  if (callee) error.message = `${callee} is not a function`
  for (const [pattern, text] of rewordings)
    if (pattern.test(error.message)) error.message = error.message.replace(pattern, text)
  return [Error.prototype.toString.call(error), ...sites.filter(isShown)].join("\n    at ")
}
// The engine keeps ours; the property is free for the program's.
Object.defineProperty(Error, "prepareStackTrace", { value: undefined, writable: true, configurable: true })

module.exports = { wrapper, offsets }
