// @ts-check
// `npm pack` rewrites dist/ and package.json. It runs in a copy, so that commands and tests can use the checkout meanwhile.
import { existsSync, mkdirSync, readdirSync } from "node:fs"
import { join } from "node:path"
import { run } from "./files.mjs"

/**
 * Builds the npm package of the checkout in the current directory, with its uncommitted changes, and returns the file's path.
 * @param {string} work an empty folder
 */
export function packCheckout(work) {
  // The manual page is made from the checkout's own build.
  run(process.execPath, ["tools/ensure.mjs", "demo", "sqlite"])

  const source = join(work, "source")
  const packed = join(work, "packed")
  mkdirSync(source)
  mkdirSync(packed)

  const listed = run("git", ["ls-files", "-z", "--cached", "--others", "--exclude-standard"])
  const files = listed.split("\0").filter((file) => existsSync(file))
  // With a link to node_modules, the bundles would contain its path. Its hidden folders are caches, except for these two.
  const modules = readdirSync("node_modules")
    .filter((name) => !name.startsWith(".") || name === ".bin" || name === ".package-lock.json")
    .map((name) => join("node_modules", name))
  run("xargs", ["--null", "cp", "--recursive", "--no-dereference", "--parents", `--target-directory=${source}`, "--"], {
    input: [...files, ...modules].join("\0"),
  })

  // The package records its commit.
  const env = { ...process.env, GIT_DIR: run("git", ["rev-parse", "--absolute-git-dir"]).trim() }
  run("npm", ["pack", "--loglevel=error", "--pack-destination", packed], { cwd: source, env })
  return join(packed, ...readdirSync(packed))
}
