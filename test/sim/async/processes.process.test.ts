import { execFile } from "node:child_process"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { promisify } from "node:util"
import { describe, expect, it, onTestFinished } from "vitest"
import { smallCluster, web } from "./support.ts"

const node = async (...args: Array<string>): Promise<string> =>
  (await promisify(execFile)(process.execPath, args)).stdout

describe("the built package", () => {
  it("gives the same digest in separate processes", async () => {
    const outputs = await Promise.all([1, 2].map(() => node("test/sim/async/story.mjs")))
    expect(outputs[0]).toMatch(/^[0-9a-f]{64} [2-9]\n$/)
    expect(new Set(outputs).size).toBe(1)
  })

  it("saves a recording that replays without the tool", async () => {
    const folder = mkdtempSync(join(tmpdir(), "drydock-async-"))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const path = join(folder, "story.jsonl")
    const [, running] = (await node("test/sim/async/story.mjs", path)).trim().split(" ")
    const screen = await node("dist/cli/main.js", "watch", "--replay", path, "--once", "--at", "2m")
    expect(screen).toContain(`${running}/${running} tasks`)
  })

  it("wraps nothing until drydock/sim/async is imported", async () => {
    const script = `
      import http from "node:http"
      const read = () => [setTimeout, Date, Date.now, Math.random, fetch, http.Agent.prototype.createConnection]
      const before = read()
      for (const name of ["drydock/sim", "drydock/sim/async"]) {
        await import(name)
        console.log(read().filter((value, i) => value !== before[i]).length)
      }`
    expect(await node("--input-type=module", "-e", script)).toBe("0\n6\n")
  })
})

describe("a child process", () => {
  const withUrl = (code: string) => ["-e", `const url = process.env.DOCKER_HOST.replace("tcp", "http"); ${code}`]

  it("reaches the cluster on a real port, and the run is marked as doubtful", async () => {
    const cluster = smallCluster({ allow: ["process"] })
    const request = { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(web) }
    const code = `fetch(url + "/services/create", ${JSON.stringify(request)}).then((r) => console.log(r.status))`
    expect(await cluster.command(process.execPath, withUrl(code))).toEqual({ stdout: "201\n", stderr: "", exitCode: 0 })
    await cluster.untilConverged()
    expect(cluster.running("web")).toHaveLength(1)
    expect(cluster.doubts).toEqual([expect.stringContaining("child process")])
  })

  it("is killed at the time limit", async () => {
    const args = withUrl(`fetch(url + "/events").then((r) => r.text())`)
    const cluster = smallCluster({ allow: ["process"] })
    await expect(cluster.command(process.execPath, args, { within: "3s" })).rejects.toThrow(
      "did not happen within 3000",
    )
  })

  it("must be allowed, and must exist", async () => {
    await expect(smallCluster().command("true")).rejects.toThrow(`allow: ["process"]`)
    await expect(smallCluster({ allow: ["process"] }).command("./no-such-program")).rejects.toThrow("could not start")
  })
})
