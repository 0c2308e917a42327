// Stands for `babel`, `babel-node` and their hooks: `import` becomes `require`, and types are removed. No configuration or plugin is read.
const fs = require("node:fs")
const { dirname, join } = require("node:path")
const { register, transpile } = require("internal/typescript")
const { notSimulated } = require("internal/system")

const valued = /^(-[dox]|--(out-dir|out-file|extensions|ignore|only|presets|plugins|config-file|env-name))$/

function compile(args) {
  const [given, sources] = [new Map(), []]
  while (args.length > 0) {
    const [name, value] = args.shift().split("=")
    if (name.startsWith("-")) given.set(name, value ?? (valued.test(name) ? args.shift() : ""))
    else if (name !== "inline") sources.push(name)
  }
  const [folder, file] = [given.get("-d") ?? given.get("--out-dir"), given.get("-o") ?? given.get("--out-file")]
  if (folder === undefined && file === undefined) throw notSimulated("babel without --out-dir or --out-file")
  const extensions = (given.get("-x") ?? given.get("--extensions") ?? ".js,.jsx").split(",")
  const below = (path, name) =>
    fs.statSync(path).isDirectory()
      ? fs
          .readdirSync(path)
          .flatMap((one) => (/^(\.|node_modules$)/.test(one) ? [] : below(join(path, one), join(name ?? "", one))))
      : [[path, name ?? path.replace(/.*\//, "")]]
  console.error("babel: a stand-in turns import into require, and reads no plugins")
  for (const [path, name] of sources.flatMap((one) => below(one))) {
    const isCode = extensions.some((ending) => path.endsWith(ending))
    if (!isCode && !given.has("-D") && !given.has("--copy-files")) continue
    const target = file ?? join(folder, isCode ? name.replace(/\.\w+$/, ".js") : name)
    const data = fs.readFileSync(path)
    fs.mkdirSync(dirname(target), { recursive: true })
    fs.writeFileSync(
      target,
      isCode ? transpile(String(data), path, { esModuleInterop: true, target: "esnext" }, false) : data,
    )
  }
}

register({ isLenient: true })

/** Hooks are called with their options, and the package esm with a module. */
module.exports = (module) => module?.require?.bind(module)
module.exports.main = (command, args) =>
  command === "babel" ? compile(args) : require("packages/ts-node@10").main("tsx", args)
