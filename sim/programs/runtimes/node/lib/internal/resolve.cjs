// Node's algorithm for finding the file of a module.
const { dirname, join, resolve } = require("node:path")
const maps = require("resolve.exports")
const { call, nodeError } = require("internal/system")

const isFile = (path) => call("type", path) === "file"
const readText = (path) => call("readText", path).replace(/^\uFEFF/, "")

function readJson(path) {
  const text = readText(path)
  try {
    return JSON.parse(text)
  } catch (error) {
    throw new SyntaxError(`${path}: ${error.message}`)
  }
}

const manifests = new Map()

function manifestOf(folder) {
  if (!manifests.has(folder))
    manifests.set(folder, isFile(`${folder}/package.json`) ? readJson(`${folder}/package.json`) : undefined)
  return manifests.get(folder)
}

/** A folder and those above it. */
const ancestors = (folder) =>
  folder === "" || folder === "/" ? [""] : [folder, ...ancestors(folder.slice(0, folder.lastIndexOf("/")))]
/** The folder of the package that a file belongs to. */
const scopeOf = (file) => ancestors(dirname(file)).find(manifestOf) ?? ""
const searchPaths = (folder) =>
  ancestors(folder).flatMap((one) => (one.endsWith("/node_modules") ? [] : `${one}/node_modules`))

const asFile = (path, extensions) => [path, ...extensions.map((extension) => path + extension)].find(isFile)

function asFolder(path, extensions) {
  const main = manifestOf(path)?.main
  const named =
    typeof main === "string" && (asFile(join(path, main), extensions) ?? asFile(join(path, main, "index"), extensions))
  return named || asFile(`${path}/index`, extensions)
}

const packageOf = (name) => /^(@[^/]+\/)?[^/]*/.exec(name)[0]

/** Undefined: there is none. An `import` has to name a file as it is. */
function find(name, parent, isImport, extensions) {
  const conditions = { require: !isImport }
  if (/^(\.\.?(\/|$)|\/)/.test(name)) {
    const path = resolve(dirname(parent), name)
    if (isImport) return asFile(path, [])
    return (/[/.]$/.test(name) ? undefined : asFile(path, extensions)) ?? asFolder(path, extensions)
  }
  if (name.startsWith("#")) {
    const [target] = maps.imports(manifestOf(scopeOf(parent)) ?? {}, name, conditions) ?? []
    return target && find(target, `${scopeOf(parent)}/package.json`, isImport, extensions)
  }
  const own = packageOf(name)
  const scope = manifestOf(scopeOf(parent))
  if (scope?.name === own && scope.exports) {
    const [target] = maps.exports(scope, `.${name.slice(own.length)}`, conditions)
    return asFile(join(scopeOf(parent), target), [])
  }
  for (const folder of [...searchPaths(dirname(parent)), ...(process.env.NODE_PATH?.split(":") ?? [])]) {
    const manifest = manifestOf(`${folder}/${own}`)
    if (manifest?.exports) {
      try {
        return asFile(join(folder, own, maps.exports(manifest, `.${name.slice(own.length)}`, conditions)[0]), [])
      } catch (error) {
        throw nodeError("ERR_PACKAGE_PATH_NOT_EXPORTED", error.message)
      }
    }
    const found =
      call("type", folder) && (asFile(`${folder}/${name}`, extensions) ?? asFolder(`${folder}/${name}`, extensions))
    if (found) return found
  }
  return undefined
}

/** What to add to "Cannot find" if it is the simulation's fault: see npm/install.ts. */
function missingNote(name, parent) {
  const lists = searchPaths(dirname(parent)).map((folder) => `${folder}/.not-installed`)
  if (!lists.some((list) => isFile(list) && readText(list).split("\n").includes(packageOf(name)))) return ""
  return `\nThe simulation has no registry and could not install ${packageOf(name)}. Run "npm install" in the project on your own computer, then build again with --no-cache. Native code, build tools and what is beyond 48 MB are never installed.`
}

/** What a runner of TypeScript adds: `find` is asked for names that have no file, `translate` gets each module's source. */
const hooks = { find: undefined, translate: undefined }

module.exports = { hooks, find, manifestOf, scopeOf, searchPaths, readJson, readText, missingNote }
