import { spawn, spawnSync } from "node:child_process"
import { fileURLToPath } from "node:url"

const root = fileURLToPath(new URL("..", import.meta.url))

/** Brings these parts of tools/ensure.mjs up to date, or exits. */
export function ensure(...parts) {
  const { status } = spawnSync(process.execPath, [`${root}tools/ensure.mjs`, ...parts], { stdio: "inherit" })
  if (status !== 0) process.exit(status ?? 1)
}

/** Runs Node and resolves with its exit code. The child handles signals itself, so that it can clean up. */
export function runNode(args, env = {}) {
  const child = spawn(process.execPath, args, { stdio: "inherit", env: { ...process.env, ...env } })
  // Ctrl-C reaches the whole process group already.
  process.on("SIGINT", () => {})
  process.on("SIGTERM", () => child.kill("SIGTERM"))
  return new Promise((resolve) => child.on("exit", (code) => resolve(code ?? 1)))
}

/** Runs the program of dist/ that the first word names. Lists the programs if there is none of that name. */
export async function runBuilt(usage, [name = "", ...given], programs) {
  if (!Object.hasOwn(programs, name)) {
    const rows = Object.entries(programs).map(([one, { about }]) => `  ${one.padEnd(17)}${about}`)
    console.error(`Usage: ${usage}\n\n${rows.join("\n")}`)
    process.exit(name === "" || name === "--help" ? 0 : 2)
  }
  const { file, through, args = [], requires = [] } = programs[name]
  const missing = requires.filter(({ isMet }) => !isMet()).map(({ what }) => `  ${what}`)
  if (missing.length > 0) {
    console.error(`"${name}" cannot run on this machine. It needs:\n${missing.join("\n")}`)
    process.exit(1)
  }

  ensure("build", "optimized-sqlite")
  const paths = (through ? [through, file] : [file]).map((path) => `${root}dist/${path}`)
  process.exitCode = await runNode([...paths, ...args, ...given])
}
