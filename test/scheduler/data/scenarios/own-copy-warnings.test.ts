// docs/reference/volumes.md, "A writer that cannot run at the home": each piece of the deploy's advice is followed.

import { describe, expect, it } from "vitest"
import { Checkout, sleeper } from "../../../client/deploy/project.ts"

const folder = "/var/lib/postgresql/data"
const workersOf = { a: ["worker1", "worker2"], b: ["worker3", "worker4"] }
const inZone = (zone: "a" | "b") => {
  const others = workersOf[zone === "a" ? "b" : "a"]
  return { placement: { constraints: ["node.role==worker", ...others.map((host) => `node.hostname!=${host}`)] } }
}
const postgres = { image: "postgres:17", environment: { POSTGRES_PASSWORD: "example" } }
const writer = (program: object, deploy: object, volume = "data") => ({
  ...program,
  volumes: [`${volume}:${folder}`],
  deploy,
})
const primary = writer(postgres, inZone("a"))

/** Four workers in two zones. */
function zones() {
  const checkout = new Checkout({ seed: "zones", workers: 4 })
  const { cluster } = checkout

  /** Deploys the stack "shop", and returns the lines about a writer's own copy. */
  async function deploy(services: object): Promise<ReadonlyArray<string>> {
    checkout.write("stack.yml", JSON.stringify({ services, volumes: { data: {}, "data-standby": {} } }))
    const { code, text } = await checkout.run(
      ..."stack deploy --detach --resolve-image never -c stack.yml shop".split(" "),
    )
    expect(code, text).toBe(0)
    cluster.run(60_000)
    const lines = text.split("\n").filter((line) => /own copy|^(To let|Then|Or,) /.test(line))
    for (const line of lines) expect(line.length, line).toBeLessThanOrEqual(120)
    return lines
  }
  const inStandby = (command: string) =>
    cluster.running("shop_standby").map((task) => cluster.exec(task, command).stdout.trim())
  /** What the standby has in its file while its former node is drained. */
  function readInDrain(): ReadonlyArray<string> {
    const host = cluster.hostOf(cluster.running("shop_standby")[0] ?? expect.unreachable())
    cluster.act({ do: "drain", host: host ?? expect.unreachable() })
    cluster.run(60_000)
    return inStandby(`cat ${folder}/orders`)
  }
  return { checkout, deploy, readInDrain, write: () => inStandby(`echo 7 > ${folder}/orders`) }
}

describe("the deploy of a writer that cannot run at the volume's home", () => {
  it("advises another volume before the first write, which then moves in a drain", async () => {
    const { deploy, readInDrain, write } = zones()
    expect(await deploy({ primary, standby: writer(postgres, { ...inZone("b"), replicas: 0 }) })).toEqual([
      "shop_standby cannot run beside the owner of volume shop_data, so it gets its own copy, which no drain moves",
      "To let its data move, mount another volume instead before it writes, such as shop_data-standby",
    ])

    expect(await deploy({ primary, standby: writer(postgres, inZone("b"), "data-standby") })).toEqual([])
    write()
    expect(readInDrain()).toEqual(["7"])
  })

  it("advises an export and an import after the first write, and never per-node to a database", async () => {
    const { checkout, deploy, readInDrain, write } = zones()
    await deploy({ primary, standby: writer(postgres, inZone("b")) })
    write()
    const lines = await deploy({ primary, standby: writer(postgres, inZone("b")) })
    expect(lines.join()).not.toContain("per-node")
    expect(lines.at(-1)).toBe("Then deploy shop_standby with the volume shop_data-standby instead")

    const commands = lines.flatMap((line) => /'drydock (.*)'/.exec(line)?.[1] ?? [])
    expect(commands).toHaveLength(3)
    for (const command of commands) expect(await checkout.run(...command.split(" "))).toMatchObject({ code: 0 })
    expect(await deploy({ primary, standby: writer(postgres, inZone("b"), "data-standby") })).toEqual([])
    expect(readInDrain()).toEqual(["7"])
  })

  it("offers per-node to an application, which then fails over", async () => {
    const { deploy, readInDrain, write } = zones()
    const application = (labels: object) => ({
      ...sleeper,
      volumes: ["data:/logs"],
      deploy: { ...inZone("b"), labels },
    })
    const lines = await deploy({ primary, standby: application({}) })
    expect(lines.at(-1)).toBe(
      "Or, if it may start empty on another node, give shop_standby the label drydock.volume=per-node",
    )

    expect(await deploy({ primary, standby: application({ "drydock.volume": "per-node" }) })).toEqual([])
    write()
    expect(readInDrain()).toEqual([""])
  })

  it("names the application if a database that is created later gets the home", async () => {
    const application = { ...sleeper, volumes: ["data:/logs"], deploy: inZone("b") }
    const lines = await zones().deploy({ application, primary })
    expect(lines.filter((line) => line.includes("own copy"))).toEqual([expect.stringMatching(/^shop_application /)])
  })

  it("says nothing about writers that share a node", async () => {
    const application = { ...sleeper, volumes: ["data:/logs"] }
    expect(await zones().deploy({ application, primary })).toEqual([])
  })
})
