const EventEmitter = require("node:events")
const { bound } = require("internal/context")
const { now, ticks, timers } = require("internal/loop")
const { builtin, host } = require("internal/host")
const { call, defineLazy, notSimulated, setup } = require("internal/system")

const process = new EventEmitter()
const signalNumber = (name) =>
  typeof name === "string" && name.startsWith("SIG") ? setup.signals.indexOf(name.slice(3)) + 1 : 0

function setVariable(env, name, value) {
  if (name === "TZ") setup.timeZone = host("zone", String(value))
  return Reflect.set(env, name, String(value))
}

function hrtime([seconds, nanoseconds] = [0, 0]) {
  const millis = now() - setup.started - seconds * 1e3 - nanoseconds / 1e6
  return [Math.floor(millis / 1e3), (millis % 1e3) * 1e6]
}
hrtime.bigint = () => BigInt(now() - setup.started) * 1_000_000n

Object.assign(process, {
  ...{
    title: "node",
    argv0: "node",
    execPath: "/usr/local/bin/node",
    argv: [],
    execArgv: [],
    platform: "linux",
    arch: "x64",
  },
  ...{
    version: "",
    versions: {},
    release: { name: "node" },
    features: {},
    config: { variables: {} },
    exitCode: undefined,
  },
  [Symbol.toStringTag]: "process",
  env: new Proxy({}, { set: setVariable }),
  hrtime,
  cwd: () => call("cwd"),
  chdir: (path) => void call("chdir", path),
  umask: () => 0o022,
  ...{ getuid: () => setup.uid, geteuid: () => setup.uid, getgid: () => setup.gid, getegid: () => setup.gid },
  uptime: () => (now() - setup.started) / 1e3,
  nextTick: (callback, ...args) => void ticks.push(bound(() => callback(...args))),
  cpuUsage: (before) => ({ user: call("usage").cpu_ms * 1e3 - (before?.user ?? 0), system: 0 }),
  memoryUsage() {
    const { memory } = call("usage")
    return { rss: memory, heapTotal: memory, heapUsed: memory, external: 0, arrayBuffers: 0 }
  },
  kill: (pid, signal = "SIGTERM") => call("kill", pid, signalNumber(signal) || signal) ?? true,
  abort: () => call("exit", 134),
  exit(code = process.exitCode ?? 0) {
    process.exitCode = code
    if (!process._exiting) {
      process._exiting = true
      process.emit("exit", code)
    }
    call("exit", process.exitCode)
  },
  emitWarning(warning, type) {
    const name = warning.name ?? type?.type ?? (typeof type === "string" ? type : "Warning")
    process.nextTick(console.error, `(node:${process.pid}) ${name}: ${warning.message ?? warning}`)
  },
  loadEnvFile(path = ".env") {
    const variables = builtin("packages/dotenv").parse(builtin("fs").readFileSync(path))
    for (const [name, value] of Object.entries(variables)) process.env[name] ??= value
  },
  getActiveResourcesInfo: () => timers.map(() => "Timeout"),
  ...{ _getActiveHandles: () => [], _getActiveRequests: () => [], setSourceMapsEnabled() {} },
  ...{ allowedNodeEnvironmentFlags: new Set(), getgroups: () => [setup.gid], openStdin: () => process.stdin.resume() },
  resourceUsage: () => ({ userCPUTime: process.cpuUsage().user, systemCPUTime: 0, maxRSS: call("usage").memory >> 10 }),
  getBuiltinModule: builtin,
  binding(name) {
    throw notSimulated(`process.binding("${name}")`)
  },
})

process.memoryUsage.rss = () => call("usage").memory
for (const name of ["setuid", "setgid", "dlopen"])
  process[name] = () => {
    throw notSimulated(`process.${name}`)
  }

const standard = (fd) => () => builtin("tty").standardStream(fd)
defineLazy(process, { stdin: standard(0), stdout: standard(1), stderr: standard(2) })

process.on(
  "removeListener",
  (name) => signalNumber(name) && call("signal", signalNumber(name), process.listenerCount(name) > 0),
)
process.on("newListener", (name) => signalNumber(name) && call("signal", signalNumber(name), true))

module.exports = process
