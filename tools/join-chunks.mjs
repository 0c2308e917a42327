// @ts-check
// A bundler makes one chunk for each set of entry points that share code. With 200 commands, most chunks are a single module,
// and Node takes longer to find and link those than to run them.

/** @typedef {import("rolldown").OutputChunk} Chunk */

/** Entry points that load fewer characters than one of these get no code that only larger ones need. */
const sizeClasses = [250_000, 1_300_000]

/**
 * Joins the chunks that the same programs load. So none of those programs loads more code than before, and no chunks import
 * each other. A program is a list of modules. Returns the name of each module's new chunk.
 * @param {ReadonlyArray<Chunk>} chunks
 * @param {ReadonlyArray<ReadonlyArray<string>>} quick Programs that should load few files.
 * @param {ReadonlyArray<ReadonlyArray<string>>} lean Programs that only must not grow.
 */
export function joinChunks(chunks, quick, lean) {
  const byName = new Map(chunks.map((chunk) => [chunk.fileName, chunk]))

  /** @param {string} id */
  function chunkOf(id) {
    const chunk = chunks.find(({ moduleIds }) => moduleIds.includes(id))
    if (!chunk) throw new Error(`${id} is not in the bundle`)
    return chunk
  }

  /** @param {ReadonlyArray<Chunk>} first */
  function loadedWith(first) {
    const loaded = new Set(first)
    for (const { imports } of loaded) {
      for (const chunk of imports.flatMap((name) => byName.get(name) ?? [])) loaded.add(chunk)
    }
    return loaded
  }

  /** @param {Chunk} entry */
  const sizeOf = (entry) => [...loadedWith([entry])].reduce((sum, { code }) => sum + code.length, 0)
  const imported = new Set(chunks.flatMap(({ dynamicImports }) => dynamicImports))
  const entries = chunks.filter(({ isEntry, fileName }) => isEntry || imported.has(fileName))
  const programs = [
    ...[...quick, ...lean].map((modules) => loadedWith(modules.map(chunkOf))),
    ...sizeClasses.map((size) => loadedWith(entries.filter((entry) => sizeOf(entry) < size))),
  ]

  /** @type {Map<string, string>} */
  const names = new Map()
  for (const chunk of chunks) {
    const users = programs.map((loaded) => (loaded.has(chunk) ? "1" : "0")).join("")
    if (!users.slice(0, quick.length).includes("1")) continue
    for (const id of chunk.moduleIds) names.set(id, `shared-${Number.parseInt(users, 2).toString(36)}`)
  }
  return names
}
