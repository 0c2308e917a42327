import { spawn, spawnSync } from "node:child_process"
import { once } from "node:events"
import { mkdtempSync, readdirSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { describe, expect, it } from "vitest"
import { missingDockerd } from "../../testbed/dockerd.ts"
import { eventually } from "../../testbed/eventually.ts"

const output = (command: string, ...args: Array<string>) => spawnSync(command, args, { encoding: "utf8" }).stdout

const hasContainerd = (folder: string) => output("pgrep", "-f", `containerd .*${folder}`) !== ""
const hasData = (folder: string) =>
  output("find", folder, "-maxdepth", "3", "-path", "*/drydock-export-*/files/*") !== ""

describe.skipIf(missingDockerd())("a benchmark that gets SIGTERM", () => {
  it.each([
    ["compare", "an engine starts", hasContainerd, []],
    ["export", "an engine starts", hasContainerd, []],
    // So much that it would still be writing when the engine has stopped.
    ["export", "it writes its data", hasData, ["--megabytes", "5000"]],
  ])("leaves no process, namespace or file behind (%s, while %s)", async (name, moment, isDue, args) => {
    const folder = mkdtempSync(join(tmpdir(), "bench-"))
    const env = { ...process.env, TMPDIR: folder }
    const bench = spawn(process.execPath, [`dist/bench/live/${name}.js`, ...args], { env, stdio: "ignore" })
    const exited = once(bench, "exit")
    await eventually(moment, async () => isDue(folder))

    bench.kill("SIGTERM")

    expect((await exited)[0]).toBe(1)
    await eventually("its processes have exited", async () => output("pgrep", "-f", folder) === "")
    expect(output("ip", "netns")).not.toMatch(new RegExp(`dd[el]${bench.pid}t`))
    expect(readdirSync(folder)).toEqual([])
    rmSync(folder, { recursive: true })
  })
})
