// Makes the library's types complete without other packages: of dist/**/*.d.ts it keeps what the exports lead to, and copies what those import from
// packages into dist/vendor/. Installed for its types alone, effect would be four times the size of Drydock.
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { isBuiltin } from "node:module"
import { dirname, relative, resolve } from "node:path"
import { ResolverFactory } from "rolldown/experimental"
import { parseSync } from "rolldown/utils"

const resolver = new ResolverFactory({
  conditionNames: ["types", "import"],
  mainFields: ["types"],
  extensions: [".d.ts"],
  extensionAlias: { ".js": [".d.ts"], ".ts": [".d.ts", ".ts"] },
})
const specifiers = /(?<=\bfrom |\bimport[ (]|\bdeclare module )(["'])([^"'\n]+)\1/g

const placeOf = (file) => file.replace(resolve("node_modules"), resolve("dist/vendor"))

function declarationOf(specifier, importer) {
  const { path, error } = resolver.sync(dirname(importer), specifier)
  if (path === undefined) throw new Error(`${importer}: no types for ${specifier}: ${error}`)
  return path.replace(/\.js$/, ".d.ts")
}

/** The text in pieces: code, comment, code ... Examples in comments have imports too. */
function split(file) {
  const text = readFileSync(file, "utf8")
  const cuts = [0, ...parseSync(file, text).comments.flatMap(({ start, end }) => [start, end])]
  return cuts.map((cut, i) => text.slice(cut, cuts[i + 1]))
}

const { exports } = JSON.parse(readFileSync("package.json", "utf8"))
const reached = new Set(Object.values(exports).flatMap(({ types }) => (types ? [resolve(types)] : [])))
for (const file of reached) {
  const place = placeOf(file)
  const redirect = (quoted, _, specifier) => {
    // Users bring their own fast-check, and a copy of its classes would be other types.
    if (isBuiltin(specifier) || specifier === "fast-check") return quoted
    const target = declarationOf(specifier, file)
    reached.add(target)
    return `"./${relative(dirname(place), placeOf(target))
      .replaceAll("\\", "/")
      .replace(/\.d\.ts$/, ".js")}"`
  }
  const keepsComments = place === file
  const pieces = split(file).map((piece, i) =>
    i % 2 === 0 ? piece.replace(specifiers, redirect) : keepsComments ? piece : "",
  )
  mkdirSync(dirname(place), { recursive: true })
  writeFileSync(place, pieces.join(""))
}

const kept = new Set([...reached].map(placeOf))
for (const name of readdirSync("dist", { recursive: true })) {
  if (name.endsWith(".d.ts") && !kept.has(resolve("dist", name))) rmSync(resolve("dist", name))
}
