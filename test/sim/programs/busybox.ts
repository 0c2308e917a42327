import { spawnSync } from "node:child_process"
import { mkdtempSync, rmSync, symlinkSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { hasRequirement } from "../../support/requirement.ts"

/** Whether busybox is at hand, to compare with. */
export const busybox = hasRequirement("busybox", spawnSync("busybox", ["true"]).status === 0)

/** A folder where each of its tools has its name. */
const tools = mkdtempSync(join(tmpdir(), "busybox-"))
if (busybox) {
  const path = spawnSync("sh", ["-c", "command -v busybox"], { encoding: "utf8" }).stdout.trim()
  for (const name of spawnSync("busybox", ["--list"], { encoding: "utf8" }).stdout.split("\n").filter(Boolean))
    symlinkSync(path, join(tools, name))
}
process.on("exit", () => rmSync(tools, { recursive: true, force: true }))

/** What busybox's shell makes of a script, in an empty folder. */
export function runReal(script: string, stdin = "", args: ReadonlyArray<string> = []) {
  const cwd = mkdtempSync(join(tmpdir(), "shell-"))
  const env = { PATH: `${tools}:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin`, HOME: "/root" }
  const { stdout, stderr, status } = spawnSync(
    "busybox",
    ["sh", "-c", script, ...(args.length > 0 ? ["sh", ...args] : [])],
    {
      cwd,
      env,
      input: stdin,
      encoding: "latin1",
    },
  )
  rmSync(cwd, { recursive: true })
  return { stdout, stderr, exitCode: status }
}
