import { execFileSync, spawn } from "node:child_process"
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { join, relative } from "node:path"
import { fileURLToPath } from "node:url"
import { onTestFinished } from "vitest"

const root = fileURLToPath(new URL("../..", import.meta.url))
const programs = new Map<string, string>()

/** The program as JavaScript: Node 20 runs no TypeScript. It lies where it finds the project's packages, until the test ends. */
function compiled(writer: URL): string {
  const source = fileURLToPath(writer)
  const known = programs.get(source)
  if (known !== undefined) return known
  const cache = join(root, "node_modules/.cache")
  mkdirSync(cache, { recursive: true })
  const outDir = mkdtempSync(join(cache, "drydock-writer-"))
  onTestFinished(() => {
    programs.delete(source)
    rmSync(outDir, { recursive: true, force: true })
  })
  const project = join(outDir, "tsconfig.json")
  // `npm run typecheck` checks the types.
  const compilerOptions = { noEmit: false, noCheck: true, rootDir: root, outDir }
  writeFileSync(join(outDir, "package.json"), JSON.stringify({ type: "module" }))
  writeFileSync(project, JSON.stringify({ extends: join(root, "tsconfig.json"), compilerOptions, include: [source] }))
  execFileSync(process.execPath, [join(root, "node_modules/typescript/bin/tsc"), "-p", project], { stdio: "inherit" })
  const program = join(outDir, relative(root, source).replace(/\.ts$/, ".js"))
  programs.set(source, program)
  return program
}

/** Runs a program that writes to `path` and prints what is durable. Kills it after so many lines, and returns the last complete one. */
export function writeUntilKilled(writer: URL, path: string, lines_min: number): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = spawn(process.execPath, [compiled(writer), path], { stdio: ["ignore", "pipe", "pipe"] })
    let output = ""
    let errors = ""
    child.stdout.on("data", (chunk: Buffer) => {
      output += chunk.toString()
      if (output.split("\n").length > lines_min) child.kill("SIGKILL")
    })
    child.stderr.on("data", (chunk: Buffer) => {
      errors += chunk.toString()
    })
    child.on("error", reject)
    child.on("close", (_, signal) => {
      if (signal !== "SIGKILL") reject(new Error(`the writer ended by itself: ${errors}`))
      // What follows the last line's end may be half a number.
      resolve(output.split("\n").at(-2) ?? "")
    })
  })
}
