// Stands for the commands `nest build` and `nest start`, with the stand-in for the compiler.
const fs = require("node:fs")
const Module = require("node:module")
const { join, resolve } = require("node:path")
const { notSimulated } = require("internal/system")
const { readConfig } = require("internal/typescript")

exports.main = (_, [command]) => {
  if (command !== "build" && command !== "start") throw notSimulated(`nest ${command}`)
  const settings = fs.existsSync("nest-cli.json") ? JSON.parse(fs.readFileSync("nest-cli.json", "utf8")) : {}
  const {
    sourceRoot = "src",
    entryFile = "main",
    monorepo,
    compilerOptions: { tsConfigPath, assets, plugins } = {},
  } = settings
  if (monorepo) throw notSimulated("a monorepo of Nest")
  if (assets?.length || plugins?.length) console.error("nest: not simulated: assets and plugins")
  const project = tsConfigPath ?? ["tsconfig.build.json", "tsconfig.json"].find(fs.existsSync) ?? "tsconfig.json"
  const { outDir = resolve("dist") } = readConfig(resolve(project)).options
  require("packages/typescript@5").main("nest", ["-p", project, "--outDir", outDir])
  if (command === "build" || process.exitCode) return
  const scripts = [join(outDir, sourceRoot, entryFile), join(outDir, entryFile)]
  process.argv.splice(1, Infinity, scripts.find((one) => fs.existsSync(`${one}.js`)) ?? scripts[1])
  Module.runMain()
}
