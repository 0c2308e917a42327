// Makes all that a package has in dist/. npm calls this for `npm pack` and, as the only script, for an installation from a git URL.
import { spawnSync } from "node:child_process"
import { writeFileSync } from "node:fs"
import { fileURLToPath } from "node:url"

const root = fileURLToPath(new URL("..", import.meta.url))

// For a git URL npm calls this twice: when it has installed the clone's packages, and when it packs the clone.
const isCalledAgain = process.env._PACOTE_NO_PREPARE_ !== undefined && process.env.npm_package_resolved === undefined

// `npm start` and `npm test` install packages and then build only what they need.
if (process.env.DRYDOCK_PREPARE !== "no" && !isCalledAgain) {
  const env = { ...process.env, NODE_ENV: "production" }
  for (const script of [
    "tools/build.mjs --clean",
    "tools/package/declarations.mjs",
    "tools/package/sqlite.mjs",
    "node_modules/vite/bin/vite.js build --config web/vite.config.ts --logLevel error",
  ]) {
    const { status } = spawnSync(process.execPath, script.split(" "), { cwd: root, env, stdio: ["ignore", 2, 2] })
    if (status !== 0) process.exit(status ?? 1)
  }
  // By this the action knows the release of a commit that a workflow is pinned to.
  writeFileSync(`${root}/dist/COMMIT`, spawnSync("git", ["rev-parse", "HEAD"], { cwd: root }).stdout ?? "")
}
