// CommonJS modules.
const { dirname, extname, resolve } = require("node:path")
const { offsets, wrapper } = require("internal/errors")
const { builtin, host } = require("internal/host")
const { find, hooks, manifestOf, missingNote, readJson, readText, scopeOf, searchPaths } = require("internal/resolve")
const { call, nodeError, notSimulated, setup } = require("internal/system")

const builtinModules =
  `assert assert/strict async_hooks buffer child_process cluster console constants crypto dgram diagnostics_channel dns
  dns/promises domain events fs fs/promises http http2 https inspector module net os path path/posix perf_hooks process punycode querystring readline
  readline/promises repl stream stream/consumers stream/promises stream/web string_decoder sys timers timers/promises tls tty url util util/types v8 vm worker_threads
  zlib`.split(/\s+/)

const usesLastMatch = /RegExp\.(\$\d|lastMatch|(left|right)Context)/

/** Files by the folder and the name that they were asked for with. */
const resolved = new Map()

/** `minors`: the first release of each major one that has something. All later major ones have it. */
function isAtLeast(minors) {
  const [major, minor] = setup.version.split(".").map(Number)
  return minor >= (minors[major] ?? (major > Math.max(...Object.keys(minors)) ? 0 : Infinity))
}

class Module {
  static Module = Module
  static builtinModules = builtinModules
  static _cache = Object.create(null)
  static globalPaths = []
  static wrap = (source) => `${wrapper}${source}\n});`
  static syncBuiltinESMExports() {}
  static findSourceMap() {}
  static register() {
    throw notSimulated("module.register")
  }
  static _nodeModulePaths = searchPaths
  static _extensions = {
    ".js": (module, file) => module._compile(Module.sourceOf(file), file),
    ".json": (module, file) => {
      module.exports = readJson(file)
    },
    ".node": (_, file) => {
      throw notSimulated(`native code (${file})`)
    },
  }

  constructor(id = "", parent = null) {
    Object.assign(this, { id, filename: id, path: dirname(id), exports: {}, parent, loaded: false, children: [] })
    this.paths = searchPaths(this.path)
  }

  require(name) {
    return Module._load(name, this, false)
  }

  _compile(source, file) {
    return Module.compile(source, file).call(this.exports, this.exports, requireOf(this), this, file, dirname(file))
  }

  static isBuiltin = (name) => name.startsWith("node:") || builtinModules.includes(name)

  static createRequire = (from) =>
    requireOf(new Module(String(from).startsWith("file:") ? builtin("url").fileURLToPath(from) : from))

  static runMain(script = process.argv[1]) {
    const file = Module._resolveFilename(script)
    return Module.isEsm(file) ? builtin("internal/esm").importMain(file) : Module._load(file, null, true)
  }

  /** Without its types, if it is TypeScript and something removes them. */
  static sourceOf(file) {
    if (hooks.translate) return hooks.translate(readText(file), file)
    const isStripped = /\.[cm]?ts$/.test(file) && (setup.types || isAtLeast({ 22: 18, 23: 6 }))
    if (!isStripped) return readText(file)
    return builtin("internal/typescript").stripTypes(readText(file), file, setup.types === "transform")
  }

  static prepareFor(source) {
    if (source.includes("RegExp.") && usesLastMatch.test(source)) builtin("internal/last-match")
  }

  static compile(source, file) {
    Module.prepareFor(source)
    offsets.set(file, wrapper.length)
    try {
      return host("script", `${wrapper}${source.replace(/^#!/, "//")}\n})`, file)
    } catch (error) {
      if (!/^\s*import[ {]/m.test(source)) throw error
      const message = "Cannot use import statement outside a module"
      throw Object.assign(error, { stack: error.stack.replace(error.message, message), message })
    }
  }

  static hasEsmSyntax(source) {
    if (!/\b(import|export|await)\b/.test(source)) return false
    try {
      return !Module.compile(source, "[eval]")
    } catch {
      return true
    }
  }

  /** From release 20 on, Node looks at the syntax where nothing says what a file is. */
  static isEsm(file, looks = Number.parseInt(setup.version, 10) >= 20) {
    if (/\.([mc][jt]s|json|node)$/.test(file)) return /\.m.s$/.test(file)
    const type = manifestOf(scopeOf(file))?.type
    return type ? type === "module" : looks && Module.hasEsmSyntax(Module.sourceOf(file))
  }

  static _resolveFilename(name, parent) {
    if (Module.isBuiltin(name)) return name
    const key = `${parent?.path}\0${name}`
    if (resolved.has(key)) return resolved.get(key)
    const from = parent?.filename ?? "/"
    const file = find(name, from, false, Object.keys(Module._extensions)) ?? hooks.find?.(name, from)
    if (file) return resolved.set(key, call("realpath", file)).get(key)
    const requireStack = []
    for (let module = parent; module; module = module.parent) requireStack.push(module.filename)
    const stack = parent ? ["\nRequire stack:", ...requireStack].join("\n- ") : ""
    throw Object.assign(
      nodeError("MODULE_NOT_FOUND", `Cannot find module '${name}'${missingNote(name, from)}${stack}`),
      { requireStack },
    )
  }

  static _load(name, parent, isMain) {
    if (Module.isBuiltin(name)) return builtin(name)
    const file = Module._resolveFilename(name, parent)
    if (Module._cache[file]) return Module._cache[file].exports
    if (Module.isEsm(file, false)) {
      if (isAtLeast({ 20: 19, 22: 12 })) return builtin("internal/esm").requireEsm(file)
      throw nodeError("ERR_REQUIRE_ESM", `require() of ES Module ${file} from ${parent?.filename} not supported.`)
    }
    const module = new Module(file, parent)
    if (isMain) process.mainModule = Object.assign(module, { id: "." })
    if (!offsets.has(file)) call("progress")
    Module._cache[file] = module
    parent?.children.push(module)
    try {
      const load = Module._extensions[extname(file)] ?? Module._extensions[".js"]
      load(module, file)
      module.loaded = true
    } finally {
      if (!module.loaded) delete Module._cache[file]
    }
    return module.exports
  }
}

/** `folders` stand for the module's own. */
function resolveFrom(name, module, folders) {
  const parents = folders?.map((folder) => new Module(resolve(folder, "[eval]"))) ?? [module]
  const extensions = Object.keys(Module._extensions)
  const parent = parents.length > 1 && parents.find(({ filename }) => find(name, filename, false, extensions))
  return Module._resolveFilename(name, parent || parents[0])
}

const requireOf = (module) =>
  Object.assign(module.require.bind(module), {
    resolve: Object.assign((name, options) => resolveFrom(name, module, options?.paths), { paths: () => module.paths }),
    ...{ main: process.mainModule, cache: Module._cache, extensions: Module._extensions },
  })

module.exports = Module
