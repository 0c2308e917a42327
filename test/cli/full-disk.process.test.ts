import { type ChildProcess, spawn, spawnSync } from "node:child_process"
import { closeSync, existsSync, mkdtempSync, openSync, rmSync } from "node:fs"
import { request } from "node:http"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { describe, expect, it, onTestFinished } from "vitest"
import { until } from "../support/eventually.ts"
import { main, mustBeBuilt } from "../support/processes.ts"

/** A process whose output, or errors, go to a full disk. */
function onFullDisk(args: ReadonlyArray<string>, what: "stdout" | "stderr"): ChildProcess {
  mustBeBuilt()
  const full = openSync("/dev/full", "w")
  const stdio = what === "stdout" ? (["ignore", full, "pipe"] as const) : (["ignore", "ignore", full] as const)
  const child = spawn(process.execPath, [main, ...args], { stdio: [...stdio] })
  closeSync(full)
  return child
}

/** Not "exit", which can come before the last output. */
const ended = (child: ChildProcess) => new Promise((resolve) => child.once("close", resolve))

const answers = (socketPath: string): Promise<boolean> =>
  new Promise((resolve) => {
    const asked = request({ socketPath, path: "/_ping" }, (response) => resolve(response.resume().statusCode === 200))
    asked.on("error", () => resolve(false)).end()
  })

it("a command fails if the disk of its output file has an I/O error", () => {
  mustBeBuilt()
  const folder = mkdtempSync(join(tmpdir(), "drydock-output-"))
  const output = openSync(join(folder, "output"), "w")
  onTestFinished(() => {
    closeSync(output)
    rmSync(folder, { recursive: true })
  })

  const brokenDisk = "process.stdout._write = (_, __, done) => done(Object.assign(new Error('EIO'), { code: 'EIO' }))"
  const args = ["--import", `data:text/javascript,${brokenDisk}`, main, "completion", "bash"]
  const { status, stderr } = spawnSync(process.execPath, args, { stdio: ["ignore", output, "pipe"], encoding: "utf8" })
  expect([status, stderr]).toEqual([1, "cannot write the output: EIO\n"])
})

describe.skipIf(!existsSync("/dev/full"))("on a full disk", () => {
  it("a command says that it cannot write its output", async () => {
    const child = onFullDisk(["completion", "bash"], "stdout")
    let errors = ""
    child.stderr?.on("data", (text) => {
      errors += text
    })
    expect(await ended(child)).toBe(1)
    expect(errors).toBe("cannot write the output: ENOSPC: no space left on device, write\n")
  })

  it("a daemon goes on without its log", async () => {
    const folder = mkdtempSync(join(tmpdir(), "drydock-full-"))
    const socket = join(folder, "api.sock")
    const child = onFullDisk(["daemon", "--engine", "sim:", "--data-dir", folder, "-H", `unix://${socket}`], "stderr")
    try {
      await until(async () => child.exitCode !== null || (await answers(socket)))
      expect(child.exitCode).toBe(null)
      child.kill("SIGTERM")
      expect(await ended(child)).toBe(0)
    } finally {
      child.kill("SIGKILL")
      rmSync(folder, { recursive: true, force: true })
    }
  })
})
