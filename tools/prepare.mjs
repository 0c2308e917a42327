// Makes all that a package has in dist/. npm calls this for `npm pack` and, as the only script, for an installation from a git URL.
import { spawnSync } from "node:child_process"
import { writeFileSync } from "node:fs"
import { fileURLToPath } from "node:url"

const root = fileURLToPath(new URL("..", import.meta.url))

// For a git URL npm calls this twice: when it has installed the clone's packages, and when it packs the clone.
const isInClone = process.env._PACOTE_NO_PREPARE_ !== undefined
const isCalledAgain = isInClone && !process.env.npm_package_resolved

if (isInClone && process.env.npm_config_global === "true") {
  // It would link the command to the temporary clone, remove that, and report success.
  console.error('npm cannot build a git URL with --global. Use: npm install --global "./$(npm pack --silent git+URL)"')
  process.exit(1)
}

// npm does not call `prepack` for a git URL. The clone is temporary, so nothing has to be restored.
if (isCalledAgain) spawnSync(process.execPath, ["tools/package/manifest.mjs", "clone"], { cwd: root, stdio: "inherit" })

// A linked clone builds its other parts when they are first used.
if (process.env.npm_command === "link")
  process.exit(spawnSync(process.execPath, ["tools/ensure.mjs", "demo"], { cwd: root, stdio: "inherit" }).status ?? 1)

// `npm start` and `npm test` install packages and then build only what they need.
if (process.env.DRYDOCK_PREPARE !== "no" && !isCalledAgain) {
  const env = { ...process.env, NODE_ENV: "production" }
  for (const script of [
    // A fresh clone has no packages, and yarn installs others than the lock file names.
    "tools/ensure.mjs optimized-sqlite",
    "tools/build.mjs --clean",
    "tools/package/declarations.mjs",
    "tools/package/sqlite.mjs",
    "node_modules/vite/bin/vite.js build --config web/vite.config.ts --logLevel error",
    "tools/package/sbom.mjs",
  ]) {
    const { status } = spawnSync(process.execPath, script.split(" "), { cwd: root, env, stdio: ["ignore", 2, 2] })
    if (status !== 0) process.exit(status ?? 1)
  }
  // By this the action knows the release of a commit that a workflow is pinned to.
  writeFileSync(`${root}/dist/COMMIT`, spawnSync("git", ["rev-parse", "HEAD"], { cwd: root }).stdout ?? "")
}
