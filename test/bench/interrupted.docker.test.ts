import { spawn, spawnSync } from "node:child_process"
import { once } from "node:events"
import { mkdtempSync, readdirSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { describe, expect, it } from "vitest"
import { missingDockerd } from "../../testbed/dockerd.ts"
import { eventually } from "../../testbed/eventually.ts"

const output = (command: string, ...args: Array<string>) => spawnSync(command, args, { encoding: "utf8" }).stdout

describe.skipIf(missingDockerd())("a benchmark that gets SIGTERM while an engine starts", () => {
  it.each(["compare", "export"])("leaves no process, namespace or file behind (%s)", async (name) => {
    const folder = mkdtempSync(join(tmpdir(), "bench-"))
    const env = { ...process.env, TMPDIR: folder }
    const bench = spawn(process.execPath, [`dist/bench/live/${name}.js`], { env, stdio: "ignore" })
    const exited = once(bench, "exit")
    await eventually("containerd runs", async () => output("pgrep", "-f", `containerd .*${folder}`) !== "")

    bench.kill("SIGTERM")

    expect((await exited)[0]).toBe(1)
    await eventually("its processes have exited", async () => output("pgrep", "-f", folder) === "")
    expect(output("ip", "netns")).not.toMatch(new RegExp(`dd[el]${bench.pid}t`))
    expect(readdirSync(folder)).toEqual([])
    rmSync(folder, { recursive: true })
  })
})
