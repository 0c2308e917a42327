// @ts-check
// `npm pack` rewrites dist/ and package.json. It runs in a copy, so that commands and tests can use the checkout meanwhile.
import { mkdirSync, readdirSync, symlinkSync } from "node:fs"
import { join, resolve } from "node:path"
import { run } from "./files.mjs"

const notCopied = [".git", "dist", "raft/dist", "release", "node_modules"]

/**
 * Builds the npm package of the checkout in the current directory, with its uncommitted changes, and returns the file's path.
 * @param {string} work an empty folder
 */
export function packCheckout(work) {
  // The manual page is made from the checkout's own build.
  run(process.execPath, ["tools/ensure.mjs", "demo", "optimized-sqlite"])

  const source = join(work, "source")
  const packed = join(work, "packed")
  mkdirSync(source)
  mkdirSync(packed)

  // The package in raft/ has a dist/ of its own, which a test may be building.
  const files = [
    ...readdirSync(".").filter((name) => name !== "raft"),
    ...readdirSync("raft").map((name) => `raft/${name}`),
  ].filter((path) => !notCopied.includes(path))
  // With a link to node_modules, the bundles would contain its path. Its hidden entries are caches, except for these two.
  const modules = readdirSync("node_modules")
    .filter((name) => !name.startsWith(".") || name === ".bin" || name === ".package-lock.json")
    .map((name) => join("node_modules", name))
  run("cp", ["--recursive", "--no-dereference", "--parents", "--", ...files, ...modules, source])
  // The package records its commit.
  symlinkSync(resolve(".git"), join(source, ".git"))

  run("npm", ["pack", "--loglevel=error", "--pack-destination", packed], { cwd: source })
  return join(packed, ...readdirSync(packed))
}
