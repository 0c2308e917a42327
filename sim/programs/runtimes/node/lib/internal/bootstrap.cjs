// The first code in the engine. It runs at build time; programs start from a snapshot of what it leaves. The build wraps it in a function of `host`.
const loaded = new Map([["internal/host", { exports: { host, builtin } }]])

/** Modules that are a property of another one. */
const parts = /^(assert\/strict|(?:dns|fs|readline|stream|timers)\/promises|path\/posix|util\/types)$/

/** One of Node's modules, or a package that comes with the simulation; undefined if there is none. */
function builtin(given) {
  const name = given.replace(/^node:/, "")
  if (parts.test(name)) return builtin(name.split("/")[0])[name.split("/")[1]]
  if (!loaded.has(name)) {
    const bytecode = host(JSON.stringify(["asset", `node/${name}`]))
    if (typeof bytecode === "string") return builtin("internal/unavailable")(name)
    const module = { exports: {} }
    loaded.set(name, module)
    host("bytecode", bytecode)(module.exports, builtin, module, "/")
  }
  return loaded.get(name).exports
}

for (const name of ["internal/errors", "internal/globals", "fs", "os", "http", "url"]) builtin(name)
const { resolveImport, loadImport } = builtin("internal/esm")
module.exports = [builtin("internal/main"), resolveImport, loadImport, builtin("internal/loop").trackRejection]
