// TypeScript becomes JavaScript file by file, line for line. Types are removed, and not checked.
const { dirname, join, resolve } = require("node:path")
const { builtin } = require("internal/host")
const { find, hooks, manifestOf, readText, scopeOf } = require("internal/resolve")
const { call, nodeError, notSimulated } = require("internal/system")

/** What Sucrase would leave out. */
const namespaces = /^(export )?namespace \w.*\{\s*\n((\s.*)?\n)*?\s+export (const|let|function|class|enum) /m
const decorators = /(^|[(,{;]|\bexport)[ \t]*@[\w$]/m

/** `compiler`: TypeScript's options, where Sucrase's are `options`. */
function translate(given, file, options, compiler = {}) {
  if (namespaces.test(given)) throw notSimulated(`TypeScript with namespaces with values (${file})`)
  call("progress")
  try {
    const source = given.replace(/^#!/, "//")
    const plain = decorators.test(source) ? builtin("internal/decorators")(source, file, compiler) : source
    return builtin("internal/sucrase").transform(plain, options).code
  } catch (error) {
    if (error.loc === undefined) throw error
    const { line, column } = error.loc
    const message = error.message.replace(/ \(\d+:\d+\)$/, "")
    throw Object.assign(new SyntaxError(message), {
      stack: `SyntaxError: ${message}\n    at ${file}:${line}:${column}`,
      place: `${line},${column}`,
    })
  }
}

/** As Node does it. */
function stripTypes(source, file, transforms) {
  if (!transforms && /^(export )?(const )?enum \w/m.test(source))
    throw nodeError(
      "ERR_UNSUPPORTED_TYPESCRIPT_SYNTAX",
      "TypeScript enum is not supported in strip-only mode",
      SyntaxError,
    )
  return translate(source, file, { transforms: ["typescript"], disableESTransforms: true, keepUnusedImports: true })
}

const isModuleByName = (file) =>
  /\.[cm][jt]s$/.test(file) ? /\.m.s$/.test(file) : manifestOf(scopeOf(file))?.type === "module"

/** As the compiler does it with these `compilerOptions`. */
function transpile(source, file, options, isModule) {
  const { target = "es5", module = "", jsx = "", useDefineForClassFields, verbatimModuleSyntax } = options
  return translate(
    source,
    file,
    {
      transforms: ["typescript", ...(file.endsWith("x") ? ["jsx"] : []), ...(isModule ? [] : ["imports"])],
      disableESTransforms: useDefineForClassFields ?? /^es(next|202[2-9])/i.test(target),
      keepUnusedImports: verbatimModuleSyntax === true,
      enableLegacyTypeScriptModuleInterop: !(options.esModuleInterop ?? /^node/i.test(module)),
      injectCreateRequireForImportRequire: true,
      jsxRuntime: jsx.startsWith("react-") ? "automatic" : "classic",
      production: true,
    },
    options,
  )
}

/** JSON with comments and trailing commas. */
const parseConfig = (text) =>
  JSON.parse(
    text
      .replace(/("(?:\\.|[^"\\])*")|\/\/.*|\/\*[\s\S]*?\*\//g, "$1")
      .replace(/("(?:\\.|[^"\\])*")|,(?=\s*[\]}])/g, "$1") || "{}",
  )

/** A tsconfig.json with all that it extends, and with absolute paths. */
function readConfig(file) {
  const { extends: parents = [], compilerOptions: options = {}, ...lists } = parseConfig(readText(file))
  const absolute = (path) => resolve(dirname(file), path)
  for (const name of ["outDir", "rootDir", "baseUrl"]) options[name] &&= absolute(options[name])
  for (const name of ["files", "include", "exclude"]) if (lists[name]) lists[name] = lists[name].map(absolute)
  const bases = [parents].flat().flatMap((name) => {
    const found = find(name, file, false, [".json"]) ?? find(`${name}/tsconfig.json`, file, false, [])
    return found ? readConfig(found) : []
  })
  return Object.assign({}, ...bases, lists, {
    options: Object.assign({}, ...bases.map((base) => base.options), options),
  })
}

/** The tsconfig.json of a folder or of one above it. */
function findConfig(folder) {
  const file = join(folder, "tsconfig.json")
  if (call("type", file) === "file") return file
  return folder === "/" ? undefined : findConfig(dirname(folder))
}

/** What `paths` makes of a name. */
function aliasesOf(name, { paths = {}, baseUrl }, folder) {
  const named = Object.entries(paths).flatMap(([pattern, targets]) => {
    const [start, end] = pattern.split("*")
    if (end === undefined ? name !== start : !(name.startsWith(start) && name.endsWith(end))) return []
    return targets.map((target) => target.replace("*", () => name.slice(start.length, name.length - end.length)))
  })
  return [...named, ...(baseUrl ? [name] : [])].map((path) => resolve(baseUrl ?? folder, path))
}

/** From now on `require` and `import` take TypeScript. `isLenient`, as tsx is: with `paths`, and `import` in JavaScript that is no module. */
function register({ project = process.env.TS_NODE_PROJECT, isLenient = false } = {}) {
  const config = project ? resolve(project) : findConfig(process.cwd())
  const given = config ? readConfig(config).options : {}
  const options = isLenient || !config ? { ...given, esModuleInterop: true } : given
  const { _extensions } = builtin("module")
  for (const extension of [".ts", ".tsx"]) _extensions[extension] = _extensions[".js"]
  const isOwn = (file) => !file.includes("/node_modules/")
  hooks.translate = (source, file) =>
    /\.[cm]?tsx?$/.test(file) ||
    (isLenient && isOwn(file) && !isModuleByName(file) && /^(import|export) /m.test(source))
      ? transpile(source, file, options, isModuleByName(file))
      : source
  hooks.find = (name, parent) => {
    const isPath = /^[./]/.test(name)
    const paths = isPath
      ? [name]
      : isLenient && config && isOwn(parent)
        ? aliasesOf(name, options, dirname(config))
        : []
    for (const path of paths.flatMap((one) => [one, one.replace(/\.([cm]?)js$/, ".$1ts")])) {
      const found = find(path, parent, false, [".ts", ".tsx", ".js"])
      if (found) return found
    }
  }
}

module.exports = { stripTypes, transpile, isModuleByName, aliasesOf, readConfig, findConfig, register }
