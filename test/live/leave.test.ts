import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { answering } from "../../testbed/cluster.ts"
import { missingDockerd } from "../../testbed/dockerd.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import { hostState } from "../../testbed/host-state.ts"
import { cli } from "../../testbed/network-paths.ts"
import { managerCli, quick } from "./manager-cli.ts"

describe.skipIf(missingDockerd() !== undefined)("a host is as it was before, as soon as it has left the swarm", () => {
  let fleet: Fleet
  const { swarm, create } = managerCli(() => fleet)

  beforeAll(async () => {
    fleet = await startFleet({ managers: 1, workers: 1 })
    await swarm("network", "create", "--driver", "overlay", "--opt", "encrypted", "vault")
    const options = ["--mode", "global", "--network", "vault", "--publish", "8080:80"]
    await create("web", ...quick, ...options, "nginx:alpine")
    await swarm("swarm", "update", "--autolock=true")
    for (const node of fleet.cluster.nodes) await node.end("SIGTERM")
  })

  afterAll(() => fleet?.end())

  it.each([
    ["a worker that has heard of no manager since its start", 1],
    ["a locked manager", 0],
  ])("%s", async (_, host) => {
    const node = fleet.cluster.nodes[host] ?? expect.unreachable("there is no such node")
    const engine = fleet.engines[host] ?? expect.unreachable("there is no such host")
    node.start()
    await answering(node)
    expect(await hostState(engine)).toContain("dv-ingress")
    await cli(`unix://${node.socketPath}`)("swarm", "leave", "--force")
    await node.end("SIGKILL")
    expect(await hostState(engine)).toBe(fleet.before[host])
    expect(await engine.docker("ps", "--all", "--quiet")).toBe("")
  })
})
