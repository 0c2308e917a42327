// Stands for the compiler: `tsc` writes the JavaScript of a project.
const fs = require("node:fs")
const { dirname, join, relative, resolve } = require("node:path")
const { aliasesOf, findConfig, isModuleByName, readConfig, transpile } = require("internal/typescript")

const valued = /^(p|project|outDir|rootDir|m|module|t|target|lib|moduleResolution|jsx|types)$/

function parse(args) {
  const [given, files] = [{}, []]
  for (let word = args.shift(); word !== undefined; word = args.shift()) {
    const name = word.replace(/^--?/, "")
    if (name === word) files.push(resolve(word))
    else given[name] = valued.test(name) ? args.shift() : !/^(true|false)$/.test(args[0]) || args.shift() === "true"
  }
  for (const name of ["outDir", "rootDir"]) given[name] &&= resolve(given[name])
  return { given, files }
}

/** A pattern of `include` or `exclude` also takes all that is below what it names. */
function matcher(patterns) {
  const wildcards = { "**/": "(.*/)?", "**": ".*", "*": "[^/]*", "?": "[^/]" }
  const sources = patterns.map((one) => one.replace(/\*\*\/?|[^\w/]/g, (mark) => wildcards[mark] ?? `\\${mark}`))
  const pattern = new RegExp(`^(${sources.join("|")})(/|$)`)
  return (path) => patterns.length > 0 && pattern.test(path)
}

const filesBelow = (folder) =>
  fs.readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    if (/^(\.|node_modules$)/.test(entry.name)) return []
    return entry.isDirectory() ? filesBelow(join(folder, entry.name)) : join(folder, entry.name)
  })

/** The files that a project names, and those that they import, with their texts. */
function sourcesOf(folder, { files, include = files ? [] : [folder], exclude, options }) {
  const isSource = (path) =>
    (options.allowJs ? /\.[cm]?[jt]sx?$/ : /(?<!\.d)\.[cm]?tsx?$/).test(path) && !path.endsWith(".d.ts")
  const [isIncluded, isExcluded] = [include, exclude ?? [options.outDir ?? []].flat()].map(matcher)
  const named = filesBelow(folder).filter((path) => isIncluded(path) && !isExcluded(path))
  const sources = new Map([...(files ?? []), ...named].filter(isSource).map((path) => [path, ""]))
  for (const path of sources.keys()) {
    sources.set(path, fs.readFileSync(path, "utf8").replace(/^\uFEFF/, ""))
    for (const [, name] of sources.get(path).matchAll(/\b(?:from|import)[ (]*["'](\.[^"']*)/g)) {
      const base = resolve(dirname(path), name)
      const found = [base.replace(/js$/, "ts"), base, `${base}.ts`, `${base}/index.ts`, `${base}.js`].find(
        (one) => (isSource(one) || one.endsWith(".json")) && fs.existsSync(one),
      )
      if (found && !sources.has(found)) sources.set(found, "")
    }
  }
  return sources
}

function commonFolder([first, ...others]) {
  let folder = dirname(first)
  while (folder !== "/" && !others.every((path) => path.startsWith(`${folder}/`))) folder = dirname(folder)
  return folder
}

function fail(message, exitCode) {
  console.log(message)
  process.exitCode = exitCode
}

/** Nest's command turns the names that `paths` and `baseUrl` give into relative ones. */
const withoutAliases = (source, path, sources, options, folder) =>
  source.replace(/(\bfrom\s*["'])([^."'][^"']*)/g, (whole, before, name) => {
    const isSource = (base) => sources.has(`${base}.ts`) || sources.has(`${base}/index.ts`)
    const target = aliasesOf(name, options, folder).find(isSource)
    return target ? `${before}./${relative(dirname(path), target)}` : whole
  })

function compile(file, config, command) {
  const { options } = config
  const sources = sourcesOf(dirname(file), config)
  if (sources.size === 0)
    return config.references || fail(`error TS18003: No inputs were found in config file '${file}'.`, 2)
  const { module = /^es[35]$/i.test(options.target ?? "es5") ? "commonjs" : "es6", outDir } = options
  const root = options.rootDir ?? commonFolder([...sources.keys()])
  const outputs = new Map()
  for (const [path, text] of sources) {
    const source = command === "nest" ? withoutAliases(text, path, sources, options, dirname(file)) : text
    const isModule = /^node/i.test(module) ? isModuleByName(path) : !/^commonjs$/i.test(module)
    const target = (outDir ? join(outDir, relative(root, path)) : path).replace(/\.([cm]?)[jt]sx?$/, ".$1js")
    try {
      if (target !== path)
        outputs.set(target, path.endsWith(".json") ? source : transpile(source, path, options, isModule))
    } catch (error) {
      if (error.code === "ERR_NOT_SIMULATED") return console.error(`tsc: ${error.message}: nothing is written`)
      if (error.place === undefined) throw error
      fail(`${relative(".", path)}(${error.place}): error TS1005: ${error.message}`, 2)
    }
  }
  for (const [path, code] of outputs) {
    fs.mkdirSync(dirname(path), { recursive: true })
    fs.writeFileSync(path, code)
  }
}

exports.version = "5.9.3"

exports.main = (command, args) => {
  const { given, files } = parse(args)
  if (given.v || given.version) return console.log(`Version ${exports.version} (simulated)`)
  console.error("tsc: the simulation does not check types")
  const project = given.p ?? given.project ?? (given.b || given.build ? files.shift() : undefined)
  const file = project ? resolve(project, project.endsWith(".json") ? "" : "tsconfig.json") : findConfig(process.cwd())
  if (project && !fs.existsSync(file)) return fail(`error TS5058: The specified path does not exist: '${project}'.`, 1)
  if (files.length === 0 && !file)
    return fail("error TS5081: Cannot find a tsconfig.json file at the current directory.", 1)
  const config = files.length > 0 ? { files, options: {} } : readConfig(file)
  Object.assign(config.options, given)
  if (!config.options.noEmit) compile(file ?? resolve("tsconfig.json"), config, command)
  if (given.w || given.watch) setInterval(() => {}, 2 ** 30)
}
