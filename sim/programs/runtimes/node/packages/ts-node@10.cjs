// Stands for ts-node, and for ts-node-dev and tsx, which start a program the same way.
const Module = require("node:module")
const { resolve } = require("node:path")
const { register } = require("internal/typescript")

const valued =
  /^(-[rPO]|--(require|import|project|tsconfig|env-file|compiler-options|ignore|ignore-watch|include|exclude|watch|interval|debounce|presets|plugins|extensions|config-file))$/

exports.register = register

exports.main = (command, args) => {
  const isLenient = command === "tsx"
  const options = []
  if (isLenient && args[0] === "watch") args.shift()
  while (args[0]?.startsWith("-")) {
    const [name, value] = args.shift().split("=")
    options.push([name, value ?? (valued.test(name) && !(isLenient && name === "--watch") ? args.shift() : "")])
  }
  const given = (pattern) => options.flatMap(([name, value]) => (pattern.test(name) ? value : []))
  if (args.length === 0) throw require("internal/system").notSimulated(`${command} without a script`)
  for (const file of given(/^--env-file$/)) process.loadEnvFile(file)
  register({ project: given(/^(-P|--project|--tsconfig)$/)[0], isLenient })
  for (const name of given(/^(-r|--require|--import)$/)) Module.createRequire(resolve("[eval]"))(name)
  process.argv.splice(1, Infinity, resolve(args[0]), ...args.slice(1))
  Module.runMain()
}
