import { existsSync, readFileSync } from "node:fs"
import { posix } from "node:path"

/** An import of types loads nothing. */
const statement = /^(?:import|export)(?! type\b)(?:[^"'`;=()]*?\bfrom)?\s*"(\.[^"]+\.ts)"|\bimport\("(\.[^"]+\.ts)"\)/gm

const known = new Map<string, ReadonlyArray<string>>()

function readImports(path: string): ReadonlyArray<string> {
  const imports = [...readFileSync(path, "utf8").matchAll(statement)]
    .map(([, named, dynamic]) => posix.join(posix.dirname(path), named ?? dynamic ?? ""))
    .filter((imported) => existsSync(imported))
  known.set(path, imports)
  return imports
}

/** Whether a file imports the other, directly or not. Both paths are from the root. */
export function loads(path: string, other: string): boolean {
  const reached = new Set([path])
  for (const file of reached) for (const imported of known.get(file) ?? readImports(file)) reached.add(imported)
  return reached.has(other)
}
