// ES modules. The engine links them, and asks here for their names and sources.
const Module = require("node:module")
const { dirname, resolve } = require("node:path")
const { fileURLToPath, pathToFileURL } = require("node:url")
const { offsets } = require("internal/errors")
const { host } = require("internal/host")
const { takeRejection } = require("internal/loop")
const { find, hooks, missingNote } = require("internal/resolve")
const { call, nodeError } = require("internal/system")

const quote = JSON.stringify
const self = 'globalThis.process.getBuiltinModule("internal/esm")'
/** Of modules that have no file. */
const sources = new Map()
let main

exports.resolveImport = (given, from) => {
  if (Module.isBuiltin(given) || sources.has(given)) return given
  const [name, parent] = [given.startsWith("file:") ? fileURLToPath(given) : given, resolve(from)]
  const file = find(name, parent, true, [".js", ".json"]) ?? hooks.find?.(name, parent)
  if (file) return call("realpath", file)
  const what = /^[./]/.test(name) ? `module '${resolve(dirname(parent), name)}'` : `package '${name}'`
  throw nodeError("ERR_MODULE_NOT_FOUND", `Cannot find ${what} imported from ${parent}${missingNote(name, parent)}`)
}

exports.load = (name) => Module._load(name, null, false)

/** A CommonJS module is run before the ES modules that import it are linked: only then are its names known. */
function facade(file) {
  const value = Object(exports.load(file))
  const names = (Module.isBuiltin(file) ? Object.getOwnPropertyNames(value) : Object.keys(value)).filter((name) =>
    /^(?!(default|caller|arguments)$)[a-z_$][\w$]*$/i.test(name),
  )
  const named = names.map(
    (name, at) => `let _${at}; try { _${at} = all.${name} } catch {}; export { _${at} as ${name} }`,
  )
  return [`const all = ${self}.load(${quote(file)})`, "export default all", ...named].join("\n")
}

exports.meta = (file) => ({
  ...{ url: pathToFileURL(file).href, filename: file, dirname: dirname(file), main: file === main },
  resolve: (name) => pathToFileURL(exports.resolveImport(name, file)).href,
})

exports.loadImport = (file) => {
  if (!sources.has(file) && (Module.isBuiltin(file) || !Module.isEsm(file))) return facade(file)
  call("progress")
  const source = (sources.get(file) ?? Module.sourceOf(file)).replace(/^#!/, "//")
  Module.prepareFor(source)
  const prefix = source.includes("import.meta") ? `Object.assign(import.meta, ${self}.meta(${quote(file)}));` : ""
  offsets.set(file, prefix.length)
  return prefix + source
}

exports.importMain = (file, source) => {
  main = file
  if (source !== undefined) sources.set(file, source)
  host("script", `import(${quote(file)})`, "node:internal/esm").catch((error) =>
    process._fatalException(error, "uncaughtException"),
  )
}

exports.required = new Map()
let requests = 0

/** `require` of an ES module. The engine runs modules at once unless one of them waits. */
exports.requireEsm = (file) => {
  const source = `import * as all from ${quote(file)}; ${self}.required.set(${quote(file)}, all)`
  const outcome = exports.required.has(file) || host("module", source, `/[require ${++requests}]`)
  const all = exports.required.get(file)
  if (all === undefined)
    throw (
      takeRejection(outcome) ??
      nodeError(
        "ERR_REQUIRE_ASYNC_MODULE",
        `require() cannot be used on an ESM graph with top-level await. Use import() instead.\n  Requiring ${file}`,
      )
    )
  if ("module.exports" in all) return all["module.exports"]
  return "default" in all ? Object.defineProperty({ ...all }, "__esModule", { value: true }) : all
}
