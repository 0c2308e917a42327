/** What a bundler knows about a module. */
interface Modules {
  getModuleInfo(id: string): { readonly importers: ReadonlyArray<string> } | null
}

/** The chunks that the page loads before its example runs, each with the modules whose static imports it holds. */
const chunks: ReadonlyArray<readonly [name: string, roots: RegExp]> = [
  ["simulation", /\/web\/simulation\/worker\.ts$/],
  ["first-deploy", /\/(web\/shell\/docker|web\/simulation\/host-api|cli\/stack\/deploy)\.ts$/],
]

/**
 * Groups for the worker's bundle. Left alone, the bundler splits the first load into more than a hundred files, by which
 * commands share them, and small files compress badly.
 */
export const firstChunks = chunks.map(([name, roots], i) => ({
  name: (id: string, modules: Modules): string | null => (isImportedBy(roots, id, modules) ? name : null),
  priority: chunks.length - i,
}))

/** Whether a chain of static imports leads from one of the roots to a module. */
function isImportedBy(roots: RegExp, id: string, modules: Modules): boolean {
  const seen = new Set(modules.getModuleInfo(id)?.importers)
  for (const importer of seen) {
    if (roots.test(importer)) return true
    for (const next of modules.getModuleInfo(importer)?.importers ?? []) seen.add(next)
  }
  return false
}
