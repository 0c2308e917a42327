import { join, resolve } from "node:path"
import { describe, expect, it, onTestFinished } from "vitest"
import { replayFile } from "../../cli/watch/replay.ts"
import { Checkout } from "../client/deploy/project.ts"
import { keptHistory } from "./kept-file.ts"
import { StoredManagers, unpacked } from "./stored-cluster.ts"

describe.each([
  ["0.8.0", "98dznr"],
  ["0.9.0", "131fng"],
  ["0.10.0", "5k2z97"],
  ["0.11.0", "7g3tbo"],
])("from %s,", (release, copy) => {
  const kept = (name: string): string => resolve(`test/releases/${release}`, name)
  const history = keptHistory(release, "cart")

  it("a manager keeps what checks said of its releases, and the copy that a rollback made", async () => {
    const folder = join(await unpacked(release, "checks"), "checks")
    const managers = new StoredManagers([folder], Date.parse("2027-01-05"))
    onTestFinished(() => managers.close())
    expect(managers.ask({ op: "stack.history", name: "cart" })).toMatchObject(history)
    expect(managers.ask({ op: "volume.homes", name: `cart_plain.rollback-4-${copy}` })).toMatchObject({
      Volumes: [{ Policy: "per-node", Home: "checks" }],
    })
  })

  it("a backup restores what checks said of its releases", async () => {
    const other = new Checkout({ seed: "other", workers: 0 })
    other.write("passphrase", "drydock test passphrase")
    await other.run("swarm", "leave", "--force")
    const restored = await other.run("swarm", "restore", "--passphrase-file", "passphrase", kept("checks.backup"))
    expect(restored).toMatchObject({ code: 0 })
    expect(JSON.parse((await other.run("stack", "history", "--json", "cart")).text)).toMatchObject(history)
  })

  it("a recording ends with the release before the one that failed its check", async () => {
    const { services, events } = (await replayFile(kept("recording-checks.jsonl"))).end.status
    const web = services.find(({ Spec }) => Spec.Name === "cart_web")
    expect(events.filter(({ text }) => text === "service cart_web: update completed")).toHaveLength(2)
    expect(JSON.stringify(web?.Spec)).toContain("[ 2 = 3 ]")
  })
})
