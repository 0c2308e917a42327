// Finds the native code that the user has loaded, or loads during a run. It loads none itself.
import { createHook } from "node:async_hooks"
import { basename } from "node:path"
import { runInThisContext } from "node:vm"
import { betterSqlite, followDatabases, nodeSqlite } from "./databases.ts"
import { currentNode } from "./process.ts"

/**
 * The real `process`. jest gives a test copies of `process` and `node:module`, but loads native code with the real
 * ones.
 */
const realProcess = (): NodeJS.Process => runInThisContext("process")

const known = new WeakSet<object>()

/**
 * Addons that need no warning. The optional ones of ws only compute. Test runners call the others, to find and compile
 * a module that a node loads.
 */
const harmless = /[\\/](bufferutil|utf-8-validate|@unrs|unrs-resolver|@swc|@oxc-[a-z]+)[\\/]/

function noteAddon(path: string, exported: Parameters<typeof betterSqlite>[0]): void {
  if (known.has(exported) || harmless.test(path)) return
  known.add(exported)
  if ("StatementIterator" in exported && "Database" in exported) followDatabases(betterSqlite(exported))
  else warnOfCalls(exported, basename(path))
}

function warnOfCalls(owner: object, addon: string): void {
  for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(owner))) {
    if (typeof value !== "function" || name === "constructor") continue
    // A class must keep its identity, so its methods are wrapped instead.
    if (Object.getOwnPropertyNames(value.prototype ?? {}).length > 1) warnOfCalls(value.prototype, addon)
    else after(owner, name, () => currentNode()?.noteAddon(addon))
  }
}

/** Makes a function also call `act` when it has returned. */
function after<Args extends Array<unknown>>(owner: object, name: string, act: (...args: Args) => void): void {
  const wrapped = new Proxy(Reflect.get(owner, name), {
    apply(original, self, args: Args) {
      const result = Reflect.apply(original, self, args)
      act(...args)
      return result
    },
  })
  Reflect.set(owner, name, wrapped)
}

/** Node's list of the built-in modules that it has loaded, until node:sqlite is among them. */
let builtins: ReadonlyArray<string> = []
let seenBuiltins = 0

function lookForNodeSqlite(): void {
  if (builtins.length === seenBuiltins) return
  seenBuiltins = builtins.length
  if (!builtins.includes("NativeModule sqlite")) return
  builtins = []
  followDatabases(nodeSqlite(Object(realProcess().getBuiltinModule("node:sqlite"))))
}

/**
 * A hook that looks for node:sqlite after an `import()`. Imports have no hook of their own, but this one runs before
 * the code that has awaited one.
 */
const afterImports = createHook({ before: lookForNodeSqlite })

let isInstalled = false
let runs = 0

/** Watches for native code during one run. Returns the function that stops it. */
export function watchNativeCode(): () => void {
  const Module = Object(realProcess().getBuiltinModule("node:module"))
  if (!isInstalled) {
    isInstalled = true
    if (Module.isBuiltin("node:sqlite")) builtins = Reflect.get(realProcess(), "moduleLoadList")
    for (const path of Object.keys(Module._cache))
      if (path.endsWith(".node")) noteAddon(path, Object(Module._cache[path]?.exports))
    after(realProcess(), "dlopen", (module: NodeJS.Module, path: string) => noteAddon(path, Object(module.exports)))
    after(Module, "_load", lookForNodeSqlite)
    after(process, "getBuiltinModule", lookForNodeSqlite)
  }
  lookForNodeSqlite()
  runs++
  if (builtins.length > 0) afterImports.enable()
  return () => {
    if (--runs === 0) afterImports.disable()
  }
}
