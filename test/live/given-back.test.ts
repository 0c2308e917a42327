import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest"
import { type Dockerd, missingDockerd } from "../../testbed/dockerd.ts"
import { eventually } from "../../testbed/eventually.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import { cli } from "../../testbed/network-paths.ts"
import { randomRuns } from "../support/runs.ts"
import { managerCli, quick } from "./manager-cli.ts"

const stackFile = `
version: "3.8"
services:
  app:
    image: busybox:latest
    command: [sleep, 1d]
    stop_signal: SIGKILL
    ports: ["80"]
    volumes: [/anonymous]
    secrets: [key]
    deploy: { mode: global }
secrets: { key: { file: stack.yml } }
`

/** DRYDOCK_ROUNDS makes the loop longer. */
const rounds = Number(process.env.DRYDOCK_ROUNDS ?? randomRuns(3))

/** The number of lines that each command prints is what the kernel holds. */
const kernelTables = [
  "ip -o link",
  "ip -4 -o address",
  "ip -4 route show table all",
  "ip rule",
  "ip -4 neighbour show nud permanent",
  "bridge fdb | grep dst",
  // Our tables, and rules about an overlay or a published port. The engine keeps empty tables of its own.
  `nft list ruleset 2>/dev/null | grep -E 'table .* drydock| 10[.]0[.]|dport 30|"d[dv]-[a-z0-9]'`,
  "ss -Hltn",
]

async function holdings(engine: Dockerd): Promise<string> {
  const counts = kernelTables.map((command) => `${command} | wc -l`)
  return [
    await engine.inNamespace("sh", "-c", counts.join("; ")),
    await engine.docker("ps", "--all", "--format", "{{.Names}}"),
    await engine.docker("volume", "ls", "--quiet"),
    await engine.docker("network", "ls", "--format", "{{.Name}}"),
  ].join("\n")
}

describe.skipIf(missingDockerd() !== undefined)("on real engines", () => {
  let fleet: Fleet
  const { swarm, create } = managerCli(() => fleet)
  const engine = (): Dockerd => fleet.engines[0] ?? expect.unreachable("there is no engine")
  const network = (name: string, subnet: string) =>
    swarm("network", "create", "--driver", "overlay", "--attachable", "--subnet", subnet, name)
  const removeNetwork = (name: string) =>
    eventually(`${name} is removed`, async () => void (await swarm("network", "rm", name)))
  const on = (role: string) => [...quick, "--constraint", `node.role==${role}`]
  const sleeper = ["busybox:latest", "sleep", "1d"]

  beforeAll(async () => {
    fleet = await startFleet({ managers: 1, workers: 1 })
  })

  afterAll(() => fleet?.end())

  it(
    "stacks that are deployed and removed leave nothing in the kernel or the engine",
    async () => {
      const folder = mkdtempSync(join(tmpdir(), "drydock-given-back-"))
      onTestFinished(() => rmSync(folder, { recursive: true }))
      writeFileSync(join(folder, "stack.yml"), stackFile)
      const held = () => Promise.all(fleet.engines.map(holdings))
      const start = await held()
      for (let round = 0; round < rounds; round++) {
        const stack = `round${round}`
        await swarm("stack", "deploy", "--resolve-image", "never", "-c", join(folder, "stack.yml"), stack)
        await eventually(
          "its tasks run",
          async () => (await swarm("service", "ls", "--format", "{{.Replicas}}")) === "2/2",
        )
        expect(await held()).not.toEqual(start)
        await swarm("stack", "rm", stack)
        await eventually("the hosts are as at the start", async () => expect(await held()).toEqual(start), {
          every_ms: 1_000,
        })
      }
    },
    240_000 + 120_000 * rounds,
  )

  it("a service runs in the subnet of a removed network that exited containers were on", async () => {
    await network("old", "10.98.0.0/24")
    await create("app", ...on("manager"), "--network", "old", ...sleeper)
    await swarm("run", "--name", "exited", "--network", "old", "busybox:latest", "true")
    await swarm("service", "update", "--detach", "--no-resolve-image", "--network-rm", "old", "app")
    await removeNetwork("old")
    await network("new", "10.98.0.0/25")
    await create("next", ...on("manager"), "--network", "new", ...sleeper)
    await expect(swarm("start", "exited")).rejects.toThrow("network old not found")
    await swarm("service", "update", "--detach", "--no-resolve-image", "--network-rm", "new", "next")
    await eventually(
      "the bridge is gone",
      async () => (await engine().docker("network", "ls", "-qf", "name=new")) === "",
    )
  })

  it("exited containers free their addresses, and get others when they start again", async () => {
    await network("small", "10.99.0.0/29")
    for (let i = 0; i < 7; i++) await swarm("run", "--network", "small", "busybox:latest", "true")
    await removeNetwork("small")

    await network("shared", "10.97.0.0/24")
    await create("web", ...on("worker"), "--network", "shared", "nginx:alpine")
    const run = (name: string, ...flags: ReadonlyArray<string>) =>
      swarm("run", "--detach", "--name", name, "--network", "shared", ...flags, ...sleeper)
    const address = (name: string) => swarm("inspect", "-f", "{{.NetworkSettings.Networks.shared.IPAddress}}", name)
    const reachesWeb = (name: string) =>
      eventually(`${name} reaches web`, async () => void (await swarm("exec", name, "request", "web", "3")))
    await run("any", "--network-alias", "alias")
    const first = await address("any")
    await swarm("kill", "any")
    await run("fixed", "--ip", first)
    await swarm("start", "any")
    expect(await address("any")).not.toBe(first)
    await reachesWeb("any")
    await eventually(
      "its alias resolves",
      async () => void (await swarm("exec", "fixed", "ping", "-c1", "-W2", "alias")),
    )

    await swarm("kill", "fixed", "any")
    await swarm("start", "fixed")
    await swarm("restart", "-t", "0", "fixed")
    expect(await address("fixed")).toBe(first)
    await reachesWeb("fixed")

    // At the engine's own socket, a container starts with its old address, which another host has taken.
    const old = await swarm("inspect", "-f", "{{.NetworkSettings.Networks.shared.IPAMConfig.IPv4Address}}", "any")
    const worker = cli(`unix://${fleet.cluster.nodes[1]?.socketPath}`)
    await worker("run", "--detach", "--stop-signal", "KILL", "--network", "shared", "--ip", old, ...sleeper)
    await engine().docker("start", "any")
    await eventually("it has another address", async () => (await address("any")) !== old)
    await reachesWeb("any")
    await swarm("kill", "fixed", "any")
  })
})
