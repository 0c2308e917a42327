// What `node` does with its command line, which node.ts has parsed.
const Module = require("node:module")
const { resolve } = require("node:path")
const { inspect } = require("node:util")
const { importMain } = require("internal/esm")
const { host } = require("internal/host")
const loop = require("internal/loop")
const { call, send, setup } = require("internal/system")

/** The line at which an error was made, as Node shows it above the stack. */
function excerpt(error) {
  const [, file, line, column] = /\n {4}at (?:.*\()?(.*?):(\d+):(\d+)/.exec(error?.stack) ?? []
  const path = file?.replace("file://", "")
  if (!path?.startsWith("/") || call("type", path) !== "file") return ""
  const text = call("readText", path).split(/\r?\n/)[line - 1] ?? ""
  return text.length > 500 ? "" : `${file}:${line}\n${text}\n${text.slice(0, column - 1).replace(/[^\t]/g, " ")}^\n\n`
}

process._fatalException = (thrown, origin) => {
  let [error, code] = [thrown, 1]
  try {
    if (process.emit("uncaughtException", error, origin)) return
  } catch (second) {
    error = second
    code = 7
  }
  send(
    `${excerpt(error)}${typeof error === "string" ? error : inspect(error)}\n\nNode.js ${process.version}\n`,
    "print",
    2,
  )
  process.exit(code)
}

/** sfc32. The engine's own generator would be the snapshot's in every program. */
function seededRandom() {
  let [a, b, c, d] = new Int32Array(call("random", 16).buffer)
  return function random() {
    d = (d + 1) | 0
    const sum = (a + b + d) | 0
    a = b ^ (b >>> 9)
    b = (c + (c << 3)) | 0
    c = (((c << 21) | (c >>> 11)) + sum) | 0
    return (sum >>> 0) / 2 ** 32
  }
}

/** Scripts without a file have `require` and all of Node's modules as globals. */
function exposeModules(module) {
  const { defineLazy } = require("internal/system")
  const load = Module.createRequire(module.filename)
  Object.assign(globalThis, { module, exports: module.exports, require: load, __filename: "[eval]", __dirname: "." })
  for (const name of Module.builtinModules)
    if (name === "crypto" || !(name in globalThis)) defineLazy(globalThis, { [name]: () => load(name) })
}

function repl() {
  console.log(`Welcome to Node.js ${process.version} (simulated).`)
  const lines = require("node:readline").createInterface({ input: process.stdin, output: process.stdout })
  lines.on("close", () => process.exit()).prompt()
  lines.on("line", (line) => {
    if (line === ".exit") process.exit()
    try {
      if (line.trim()) console.log(inspect(host("script", line, "REPL")))
    } catch (error) {
      console.log(`Uncaught ${error}`)
    }
    lines.prompt()
  })
}

/** A child of `fork` lives on for its parent's messages only while it listens to them, or is a cluster's worker. */
function openChannel() {
  setup.isWorker = process.env.NODE_UNIQUE_ID
  delete process.env.NODE_CHANNEL_FD
  delete process.env.NODE_UNIQUE_ID
  const input = require("internal/channel")(process, 3, 4)
  if (setup.isWorker) return void process.on("disconnect", () => process.exit(0))
  input.unref()
  process.on("newListener", (name) => name === "message" && input.ref())
}

function start({ script, source, prints, checks, tests, args, preloads, envFiles, terminals }) {
  const module = new Module(resolve("[eval]"))
  if (process.env.NODE_CHANNEL_FD) openChannel()
  for (const file of envFiles) process.loadEnvFile(file)
  for (const name of preloads) module.require(name)
  if (tests) return require("internal/test-files")(args)
  if (script !== undefined) {
    if (!checks) return Module.runMain(resolve(script))
    const file = Module._resolveFilename(resolve(script))
    return Module.isEsm(file) || Module.compile(call("readText", file), file)
  }
  exposeModules(module)
  if (source === undefined && terminals[0]) return repl()
  const text = source ?? require("node:fs").readFileSync(0, "utf8")
  if (Module.hasEsmSyntax(text)) return importMain(module.filename, text)
  const result = host("script", text, "[eval]")
  return prints && console.log(result)
}

module.exports = function main() {
  const { env, pid, ppid, version, script, args, signals } = Object.assign(setup, call("setup"), {
    started: loop.now(),
    timeOrigin: Date.now(),
  })
  Object.assign(process, {
    pid,
    ppid,
    version: `v${version}`,
    argv: [process.execPath, ...(script ? [resolve(script)] : []), ...args],
  })
  Object.assign(process.versions, { node: version, v8: "12.4.0", uv: "1.51.0", modules: "127", openssl: "3.5.4" })
  for (const [name, value] of env) process.env[name] = value
  Math.random = seededRandom()
  loop.turn(start, setup)
  do {
    loop.run((number) => process.emit(`SIG${signals[number - 1]}`, `SIG${signals[number - 1]}`, number))
    loop.turn(() => process.emit("beforeExit", process.exitCode ?? 0))
  } while (loop.isAlive())
  loop.turn(process.exit)
}
