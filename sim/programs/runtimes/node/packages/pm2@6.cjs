// Stands for `pm2 start` and `pm2-runtime`: one instance of each application, which is started again when it ends.
const { spawn } = require("node:child_process")
const { resolve } = require("node:path")
const { createRequire } = require("node:module")
const { notSimulated } = require("internal/system")

const restarts_max = 15

exports.main = (command, args) => {
  const end = args.includes("--") ? args.indexOf("--") : args.length
  const own = args.slice(0, end)
  const [first, second] = own.filter(
    (word, at) => !word.startsWith("-") && !/^(-i|--(name|env|instances))$/.test(own[at - 1]),
  )
  if (command === "pm2" && first !== "start") return console.error(`pm2: not simulated: the command ${first}`)
  const target = first === "start" ? second : first
  if (/\.ya?ml$/.test(target)) throw notSimulated("a configuration of pm2 in YAML")
  const config = /\.(json|config\.c?js)$/.test(target) ? createRequire(resolve("[eval]"))(resolve(target)) : undefined
  const apps = config ? [config.apps ?? config].flat() : [{ script: target, args: args.slice(end + 1) }]
  const environment = own.includes("--env") ? own[own.indexOf("--env") + 1] : ""
  const isDaemon = command === "pm2" && !own.includes("--no-daemon")
  const running = new Set()

  function start(app, restarts) {
    const { script, args: given = [], cwd } = app
    const words = [...(/^(npm|yarn)$/.test(script) ? [] : ["node"]), script, ...(given.split?.(" ") ?? given)]
    const env = { ...process.env, ...app.env, ...app[`env_${environment}`] }
    const child = spawn(words[0], words.slice(1), { cwd, env, stdio: isDaemon ? "ignore" : "inherit" })
    if (isDaemon) return child.unref()
    running.add(child)
    child.on("exit", () => {
      if (!running.delete(child)) return
      if (restarts < restarts_max) start(app, restarts + 1)
      else process.exitCode = 2
    })
  }

  console.error("pm2: a stand-in starts one instance of each application")
  for (const app of apps) start(app, 0)
  for (const signal of ["SIGINT", "SIGTERM"])
    process.on(signal, () => {
      for (const child of running) if (running.delete(child)) child.kill("SIGINT")
    })
}
