import { spawn, spawnSync } from "node:child_process"
import { once } from "node:events"
import { readFileSync } from "node:fs"
import { text } from "node:stream/consumers"
import { describe, expect, it } from "vitest"
import { mergeReports } from "../../bench/merged-reports.ts"
import { ratio, summary } from "../../bench/samples.ts"
import { eventually } from "../../testbed/eventually.ts"

describe("a benchmark", () => {
  it("shows the median with the range, and says when it has one sample or none", () => {
    expect(summary([9_000, 100, 300, 200])).toBe("250 (100 to 9,000)")
    expect(summary([7])).toBe("7 (one sample)")
    expect(summary([])).toBe("not measured")
    expect(ratio([], [1])).toBe("NaN")
  })

  it("merges the figures of several runs, and keeps a line that only one has", () => {
    const run = (first: string, second: string) =>
      `manager1: 50 tasks in ${first} ms\nmanager1: 99 tasks in ${second} ms\n`
    expect(mergeReports([run("1,200", "3"), run("800", "1.5"), `${run("900", "2")}too slow\n`]).split("\n")).toEqual([
      "manager1: 50 tasks in 900 (800 to 1,200) ms",
      "manager1: 99 tasks in 2 (1.5 to 3) ms",
      "too slow [in 1 of 3 runs]",
    ])
  })

  it("names what it needs on a machine without it", () => {
    const options = { env: { PATH: "/nowhere" }, encoding: "utf8" } as const
    const { status, stderr } = spawnSync(process.execPath, ["tools/bench.mjs", "network"], options)
    expect(status).toBe(1)
    expect(stderr).toMatch(/^"network" cannot run on this machine. It needs:\n.*iperf3: apt-get install iperf3/s)
  })

  it("measures entries of every size on a link that leaves out repetitions", async ({ onTestFinished }) => {
    const args = ["dist/bench/wire.js", "--seconds", "0.05", "--runs", "2"]
    const bench = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "inherit"] })
    onTestFinished(() => void bench.kill())

    const [[code], stdout] = await Promise.all([once(bench, "exit"), text(bench.stdout)])

    expect(code).toBe(0)
    expect(stdout.match(/(?<=entries of )\d+ .iB/g)).toEqual(["1 KiB", "64 KiB", "1 MiB"])
  })

  it.skipIf(process.platform !== "linux")("fails when a daemon dies (Linux only)", async () => {
    const bench = spawn(process.execPath, ["dist/bench/crash-loop.js"], { stdio: ["ignore", "ignore", "pipe"] })
    const ended = Promise.all([once(bench, "exit"), text(bench.stderr)])
    const daemons = () => readFileSync(`/proc/${bench.pid}/task/${bench.pid}/children`, "utf8").match(/\d+/g) ?? []
    const logOf = (pid: string) => readFileSync(`/proc/${pid}/fd/1`, "utf8")
    await eventually("the measurement has begun", async () => daemons().some((pid) => logOf(pid).includes("crashing")))

    process.kill(Number(daemons().at(-1)), "SIGKILL")

    const [[code], stderr] = await ended
    expect(code).toBe(1)
    expect(stderr).toContain("the daemon of worker1 has died (SIGKILL)")
  })
})
