import * as Effect from "effect/Effect"
import { afterEach, describe, expect, it } from "vitest"
import { main } from "../../../cli/run.ts"
import { httpEngine } from "../../../client/connection/http.ts"
import { fromAnswer } from "../../../nodes/api/http/route.ts"
import { type Served, serve } from "../../nodes/api/served.ts"
import { database } from "../../scheduler/volumes/volume-cluster.ts"

let served: Served
afterEach(() => served.close())

async function started(policy: string | undefined) {
  const site = database(policy)
  const { cluster } = site
  served = await serve({ gateway: { request: (request) => Effect.suspend(() => fromAnswer(cluster.ask(request))) } })
  async function drydock(line: string, stdin = "") {
    let text = ""
    const write = (more: string | Uint8Array) => {
      text += more
    }
    const connect = () => ({
      engine: httpEngine(served.docker, "test"),
      host: served.docker,
      out: write,
      err: write,
      isTerminal: false,
      columns: 120,
      env: {},
      cwd: "/",
      stdin: async () => Buffer.from(stdin),
      now: () => cluster.now,
      sleep: async (milliseconds: number) => cluster.run(milliseconds),
      onInterrupt: () => () => {},
    })
    const code = await main(line.split(" "), { out: write, err: write, connect })
    return { code, text }
  }
  return { ...site, drydock }
}

describe("commands for the homes of volumes", () => {
  it("volume move shows its plan, its progress and the copy that is kept", async () => {
    const { drydock, volume } = await started("stay")
    expect((await drydock("volume move --dry-run data")).text).toContain("volume data: moves from worker1 to worker2")
    expect(volume()).toMatchObject({ Home: "worker1", Status: "" })
    const { code, text } = await drydock("volume move --verify data worker2")
    expect(text).toMatch(/copying to worker2.*data has moved to worker2. The copy on worker1 is kept/s)
    expect(code).toBe(0)
    expect((await drydock("volume ls --cluster")).text).toMatch(/data +stay +worker2 +db +worker1 \(kept\)/)
  })

  it("volume move fails with the reason, and can be cancelled", async () => {
    const { cluster, drydock } = await started("follow")
    await drydock("volume move --detach data")
    expect(await drydock("volume move --cancel data")).toEqual({ code: 0, text: "The move of data is cancelled\n" })
    cluster.apply({ type: "disk", host: "worker2", full: true })
    const { code, text } = await drydock("volume move data")
    expect([code, text.split("\n").at(-2)]).toEqual([1, expect.stringMatching(/no space left.*Its home is worker1$/)])
  })

  it("node drain plans a move, and follows it until the task runs on its data", async () => {
    const { drydock, shell } = await started("follow")
    const { code, text } = await drydock("node drain worker1")
    expect(text).toMatch(/volume data has moved to worker2.*db.1 is running on worker2.*1 task moved\n$/s)
    expect([code, shell("cat /data/log")]).toEqual([0, "first\n"])
  })

  it("node drain exits with 8 for a volume that stays", async () => {
    const { drydock } = await started("stay")
    const { code, text } = await drydock("node drain worker1")
    expect([code, text]).toEqual([8, expect.stringContaining("waiting for volume data on worker1 (drained)")])
  })

  it("volume use asks before it gives up data", async () => {
    const { drydock, volume } = await started("stay")
    const refused = await drydock("volume use --empty data worker2", "n\n")
    expect(refused.text).toMatch(/What was written on worker1 stays there.*Nothing was changed/s)
    expect((await drydock("volume use --empty data worker2", "y\n")).code).toBe(0)
    expect(volume()?.Home).toBe("worker2")
  })

  it("volume use --force still says that the node has no copy", async () => {
    const { drydock } = await started("stay")
    expect((await drydock("volume use --force data worker2")).text).toContain("If there is none, tasks will wait")
  })

  it("volume default sets the policy of services without a label, and refuses an unknown one", async () => {
    const { drydock, volume } = await started(undefined)
    await drydock("volume default per-node")
    expect((await drydock("volume move data")).text).toContain("give its service the label drydock.volume=follow")
    expect((await drydock("volume default folow")).code).toBe(1)
    await drydock("volume default follow")
    expect([(await drydock("volume default")).text, volume()?.Policy]).toEqual(["follow\n", "follow"])
  })

  const deploy = "stack deploy --resolve-image never -c - shop"
  const stack = (name: string, host: string) =>
    `services: { ${name}: { image: "nginx:1", volumes: ["data:/data"], deploy: { placement: { constraints: [node.hostname==${host}] } } } }\nvolumes: { data: {} }`

  it("stack deploy refuses to run a renamed service beside the old one", async () => {
    const { cluster, drydock } = await started("stay")
    const names = () =>
      cluster
        .request({ op: "service.list", filters: {}, status: false })
        .map(({ Spec }) => Spec.Name)
        .sort()
    await drydock(deploy, stack("old", "worker1"))
    const error = /shop_new and shop_old would both write to volume shop_data. Nothing was changed.*--prune/
    expect(await drydock(deploy, stack("new", "worker1"))).toEqual({ code: 1, text: expect.stringMatching(error) })
    expect(() => cluster.deploy({ text: stack("new", "worker1") }, "shop")).toThrow(error)
    expect(names()).toEqual(["db", "shop_old"])
    expect((await drydock(`${deploy} --prune`, stack("new", "worker1"))).code).toBe(0)
    expect(names()).toEqual(["db", "shop_new"])
  })

  it("stack deploy warns of a service that has left its data, until the user dismisses that", async () => {
    const { drydock } = await started("stay")
    await drydock("volume default per-node")
    await drydock(deploy, stack("db", "worker1"))
    const warning = "Warning: shop_db runs without its data: volume shop_data is on worker1, not worker2"
    expect((await drydock(deploy, stack("db", "worker2"))).text).toContain(warning)
    expect((await drydock("volume use shop_data worker2")).code).toBe(0)
    expect((await drydock(deploy, stack("db", "worker2"))).text).not.toContain("Warning")
  })

  it("node drain names the volume of a removed service", async () => {
    const { cluster, drydock } = await started("stay")
    cluster.removeService("db")
    expect((await drydock("node drain worker1")).text).toContain("Warning: volume data stays on worker1")
  })

  it("stack deploy mentions the label when it creates a service whose data could be left behind", async () => {
    const { drydock } = await started("stay")
    const file = 'services: { db: { image: "nginx:1", volumes: ["data:/data"] } }\nvolumes: { data: {} }'
    const deploy = async () => (await drydock("stack deploy --detach --resolve-image never -c - shop", file)).text
    expect((await deploy()).match(/drydock\.volume/g)).toHaveLength(1)
    expect(await deploy()).not.toContain("drydock.volume")
  })
})
