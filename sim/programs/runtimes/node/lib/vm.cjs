// All code runs in the program's one realm. A context is an object that stands before the globals; of those, only the language's show.
const { host } = require("internal/host")

const contexts = new WeakSet()
const ofNode = /^(process|global|Buffer|require|module|exports|fetch|performance|crypto|URL\w*|(set|clear)[A-Z]\w+)$/

function createContext(object = {}) {
  contexts.add(object)
  return object
}

const runInThisContext = (code, options) =>
  host(
    "script",
    String(code),
    String(options?.filename ?? (typeof options === "string" ? options : "evalmachine.<anonymous>")),
  )

function runInContext(code, object) {
  // What the code declares at its top, or assigns to, becomes the context's.
  const names = (pattern) => [...code.matchAll(pattern)].map(([, name]) => name)
  const own = new Set(names(/(?<![.\w$])([a-z_$][\w$]*)\s*=(?![=>])/gi))
  const scope = new Proxy(object, {
    has: (_, name) => name in object || name === "globalThis" || own.has(name) || ofNode.test(name),
    get(_, name) {
      if (name === "globalThis") return object
      return name in object || ofNode.test(String(name)) ? object[name] : globalThis[name]
    },
  })
  const exported = names(/(?:^|; *)function\*? +([\w$]+)/gm).map((name) => `try { this.${name} = ${name} } catch {} `)
  const run = runInThisContext("(function () { with (arguments[0]) return eval(arguments[1]) })")
  return run.call(object, scope, `${exported.join("")}void 0; ${code}`)
}

const runInNewContext = (code, object) => runInContext(code, createContext(object))

class Script {
  constructor(code, options) {
    runInThisContext(`(function () {${code}\n})`, options)
    this.runInThisContext = () => runInThisContext(code, options)
    this.runInContext = this.runInNewContext = (object) => runInNewContext(code, object)
  }
}

module.exports = {
  ...{ Script, createContext, runInContext, runInNewContext, runInThisContext },
  isContext: (object) => contexts.has(object),
  compileFunction: (code, names = [], options = {}) => runInThisContext(`(function (${names}) {${code}\n})`, options),
}
