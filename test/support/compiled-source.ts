import { existsSync } from "node:fs"
import { dirname, join, relative, resolve } from "node:path"
import type { Plugin } from "vitest/config"

const dist = resolve("dist")

/** Node loads these files itself, so vitest does not transform them. */
export const compiledFiles = new RegExp(`^${dist.replaceAll("\\", "/").replace(/[^\w/]/g, "\\$&")}/`)

/**
 * Gives tests the compiled file in dist/ for each source file that they import. Vitest would transform thousands of files
 * that the build has just compiled, and its version of them runs more slowly.
 */
export const compiledSource = (): Plugin => ({
  name: "compiled-source",
  enforce: "pre",
  resolveId(source, importer) {
    if (importer === undefined || !source.startsWith(".") || !source.endsWith(".ts")) return undefined
    const compiled = join(dist, relative(".", resolve(dirname(importer), source))).replace(/\.ts$/, ".js")
    return existsSync(compiled) ? compiled : undefined
  },
})
