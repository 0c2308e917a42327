import { readFileSync } from "node:fs"
import { join, resolve } from "node:path"
import { expect, it, onTestFinished } from "vitest"
import { replayFile } from "../../../cli/watch/replay.ts"
import { Checkout } from "../../cli/deploy/project.ts"
import { StoredManagers, unpacked } from "../stored-cluster.ts"

const kept = (name: string): string => resolve("test/releases/0.8.0", name)
const history = JSON.parse(readFileSync(kept("releases-cart.json"), "utf8"))

it("a manager of 0.8.0 keeps what checks said of its releases, and the copy that a rollback made", async () => {
  const folder = join(await unpacked("0.8.0", "checks"), "checks")
  const managers = new StoredManagers([folder], Date.parse("2027-01-02"))
  onTestFinished(() => managers.close())
  expect(managers.ask({ op: "stack.history", name: "cart" })).toMatchObject(history)
  expect(managers.ask({ op: "volume.homes", name: "cart_plain.rollback-4-98dznr" })).toMatchObject({
    Volumes: [{ Policy: "per-node", Home: "checks" }],
  })
})

it("a backup of 0.8.0 restores what checks said of its releases", async () => {
  const other = new Checkout({ seed: "other", workers: 0 })
  other.write("passphrase", "drydock test passphrase")
  await other.run("swarm", "leave", "--force")
  const restored = await other.run("swarm", "restore", "--passphrase-file", "passphrase", kept("checks.backup"))
  expect(restored).toMatchObject({ code: 0 })
  expect(JSON.parse((await other.run("stack", "history", "--json", "cart")).text)).toMatchObject(history)
})

it("a recording of 0.8.0 ends with the release before the one that failed its check", async () => {
  const { services, events } = (await replayFile(kept("recording-checks.jsonl"))).end.status
  const web = services.find(({ Spec }) => Spec.Name === "cart_web")
  expect(events.filter(({ text }) => text === "service cart_web: update completed")).toHaveLength(2)
  expect(JSON.stringify(web?.Spec)).toContain("[ 2 = 3 ]")
})
