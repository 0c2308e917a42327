import { readFileSync, writeFileSync } from "node:fs"
import { join, resolve } from "node:path"
import { brotliDecompressSync } from "node:zlib"
import { describe, expect, it, onTestFinished } from "vitest"
import { replayFile } from "../../cli/watch/replay.ts"
import { Checkout, sleeper } from "../client/deploy/project.ts"
import { keptHistory } from "./kept-file.ts"
import { StoredManagers, unpacked } from "./stored-cluster.ts"

describe.each([
  {
    release: "0.9.0",
    firstRun: 1798835280000,
    pausedAfter: 1798835460000,
    tag: "5a6b5ddcbfb3b5ce6ab77d524bb280870a4a058c25ad469efa94279bea18a164",
  },
  {
    release: "0.10.0",
    firstRun: 1798899960000,
    pausedAfter: 1798900020000,
    tag: "92a781a23fae4e94365f8d42f209f718fb3ba2934859d0841b536df0f76102e5",
  },
  {
    release: "0.11.0",
    firstRun: 1799027100000,
    pausedAfter: 1799027100000,
    tag: "e91f01fdf2f404b02a1f3aa7edc983f61825dbe9a1f993b3cc381a1a815455d8",
  },
])("from $release,", ({ release, firstRun, pausedAfter, tag }) => {
  const kept = (name: string): string => resolve("test/releases", release, name)
  const history = keptHistory(release, "clock")

  it("a manager keeps the runs of its jobs, and a paused schedule stays paused", async () => {
    const managers = new StoredManagers([join(await unpacked(release, "jobs"), "jobs")], Date.parse("2027-01-05"))
    onTestFinished(() => managers.close())
    expect(managers.ask({ op: "stack.history", name: "clock" })).toMatchObject(history)
    managers.settle()
    const services = [...(managers.managers[0]?.store.all("services") ?? [])]
    const runs = Object.fromEntries(services.map(({ Spec, Runs }) => [Spec.Name, Runs]))
    expect(runs.clock_failed?.Last).toMatchObject({ Result: "failed", Failure: { ExitCode: 3 } })
    expect(runs.clock_paused?.Started).toEqual([[firstRun, pausedAfter]])
    expect(runs.clock_tick?.Started?.[0]?.[0]).toBe(firstRun)
    expect(runs.clock_tick?.Next).toBeGreaterThan(Date.parse("2027-01-05"))
  })

  it("a backup has the image that its manager rebuilt from a patch", async () => {
    const other = new Checkout({ seed: "other", workers: 0 })
    other.write("passphrase", "drydock test passphrase")
    await other.run("swarm", "leave", "--force")
    await other.run("swarm", "restore", "--passphrase-file", "passphrase", kept("jobs.backup"))
    const image = `drydock.invalid/clock/app:${tag}`
    other.cluster.run(30_000)
    const created = await other.run("service", "create", "--detach", "--name", "shop_app", image, "sleep", "1d")
    expect(created.code, created.text).toBe(0)
    other.cluster.run(90_000)
    expect(other.shell("app", "head -c 9 /app/a-version; stat -c %s /app/bulk")).toBe("patch two3600040")
  })

  it("an exported volume has a line for each run of its job", async () => {
    const shop = new Checkout({ workers: 0 })
    shop.save({ db: { ...sleeper, volumes: ["log:/log"] } }, { volumes: { log: {} } })
    await shop.deploys()
    writeFileSync(join(shop.folder, "log.tar"), brotliDecompressSync(readFileSync(kept("jobs-export.tar.br"))))
    expect(await shop.run("volume", "import", "-i", "log.tar", "shop_log")).toMatchObject({ code: 0 })
    shop.cluster.run(30_000)
    expect(shop.shell("db", "cat /log/ticks")).toContain(readFileSync(kept("jobs-ticks.txt"), "utf8").trim())
  })

  it("a recording runs its scheduled job", async () => {
    const { services } = (await replayFile(kept("recording-jobs.jsonl"))).end.status
    expect(services.find(({ Spec }) => Spec.Name === "clock_tick")?.Runs?.Last?.Result).toBe("succeeded")
  })
})
