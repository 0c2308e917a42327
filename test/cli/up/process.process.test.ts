import { spawn } from "node:child_process"
import { once } from "node:events"
import { expect, it, onTestFinished, vi } from "vitest"
import { isDaemonOf } from "../../../cli/up/process.ts"

async function started(...args: ReadonlyArray<string>): Promise<number> {
  const child = spawn(process.execPath, ["-e", "console.log(); setInterval(() => {}, 1000)", ...args])
  onTestFinished(() => void child.kill())
  await once(child.stdout, "data")
  return child.pid ?? expect.unreachable()
}

it.each(["linux", "darwin"] as const)("on %s, only the daemon of a folder counts as its daemon", async (platform) => {
  const folder = "/my nodes/node1"
  const pids = await Promise.all([
    started("daemon", "--data-dir", folder),
    started("daemon", "--data-dir", `${folder}0`),
    started("backup", folder),
  ])
  const spy = vi.spyOn(process, "platform", "get").mockReturnValue(platform)
  const found = pids.map((pid) => isDaemonOf(pid, folder))
  spy.mockRestore()
  expect(found).toEqual([true, false, false])
})
