import * as Result from "effect/Result"
import { expect, it } from "vitest"
import { readCreateBody } from "../../../../../sim/docker/api/create-body.ts"
import type { EngineRequest } from "../../../../../sim/docker/engine/engine-request.ts"
import { Cluster } from "../../../../../sim/index.ts"

const stack = `
services:
  web: { image: nginx, networks: [tools, closed], deploy: { placement: { constraints: [node.role == manager] } } }
networks:
  tools: { name: tools, attachable: true }
  closed: { name: closed }
`

/** A task on the manager, and standalone containers on the worker. Their IDs are their names. */
class Lab {
  readonly cluster = new Cluster({ seed: 1, managers: 1, workers: 1 })
  readonly worker = this.cluster.world.host("worker1") ?? expect.unreachable()

  constructor() {
    this.cluster.deploy({ text: stack }, "s")
    this.cluster.converge()
  }

  /** Returns the engine's error, or "ok". */
  ask(request: EngineRequest, wait_ms = 5_000): string {
    let outcome = "no answer"
    this.worker.engineRequest(request, (answer) => {
      outcome = Result.isSuccess(answer) ? "ok" : answer.failure.message
    })
    this.cluster.run(wait_ms)
    return outcome
  }

  run(name: string, network: string, endpoint: object = {}, host: object = {}): string {
    const HostConfig = { NetworkMode: network, ...host }
    const body = { Image: "nginx", HostConfig, NetworkingConfig: { EndpointsConfig: { [network]: endpoint } } }
    this.ask({ op: "pull", image: "nginx" }, 30_000)
    this.ask({ op: "create", containerId: name, ...readCreateBody(name, body, []) })
    return this.ask({ op: "start", containerId: name }, 21_000)
  }

  /** The name of the container that answers at port 80 of a name. Without `from`, the task asks. */
  reach(name: string, from?: string): string | undefined {
    const { engine } = from ? this.worker : (this.cluster.world.host("manager1") ?? expect.unreachable())
    const client = (from ? engine.container(from) : engine.containers()[0]) ?? expect.unreachable()
    const network = engine.servers.sandbox(client)
    const [address] = network?.resolve(name) ?? []
    const connection = address === undefined ? undefined : network?.connect(address, 80)
    return connection?.state === "open" ? connection.server?.name : undefined
  }

  /** What the managers have granted. */
  get addresses(): ReadonlyArray<string> {
    const attachments = [...(this.cluster.world.bestStore()?.all("attachments") ?? [])]
    return attachments.flatMap(({ NetworksAttachments }) => NetworksAttachments.flatMap(({ Addresses }) => Addresses))
  }
}

it("a container and a task on another node reach each other by name, until the container exits", () => {
  const lab = new Lab()
  expect(lab.run("own", "tools", { Aliases: ["tool"] })).toBe("ok")
  expect(lab.reach("web", "own")).toMatch(/^s_web\.1\./)
  expect(lab.reach("tasks.web", "own")).toMatch(/^s_web\.1\./)
  expect([lab.reach("own"), lab.reach("tool")]).toEqual(["own", "own"])

  lab.cluster.cut("manager1", "worker1")
  expect(lab.reach("web", "own")).toBeUndefined()
  lab.cluster.heal()

  lab.ask({ op: "kill", containerId: "own", signal: "SIGKILL" })
  expect([lab.reach("own"), lab.addresses]).toEqual([undefined, []])
  expect(lab.ask({ op: "start", containerId: "own" })).toBe("ok")
  expect(lab.reach("own")).toBe("own")
})

it.each([
  [
    "closed",
    "Could not attach to network closed: rpc error: code = PermissionDenied desc = network closed not manually attachable",
  ],
  ["nosuch", "failed to set up container networking: network nosuch not found"],
])("the network %s is refused with Docker's error message", (network, error) => {
  const lab = new Lab()
  expect(lab.run("own", network)).toBe(error)
  expect(lab.worker.engine.container("own")?.State).toMatchObject({ Status: "created", ExitCode: 128 })
})

it("a start without managers times out, and leaves no address behind", () => {
  const lab = new Lab()
  lab.cluster.crash("manager1")
  expect(lab.run("own", "tools")).toMatch(/context deadline exceeded$/)
  lab.cluster.start("manager1")
  lab.cluster.converge()
  expect(lab.addresses).toEqual([])
})

it("a running container is connected and disconnected", () => {
  const lab = new Lab()
  lab.run("own", "bridge")
  const on = (...names: ReadonlyArray<string>): string =>
    lab.ask({
      op: "networks",
      containerId: "own",
      networks: names.map((name) => ({ id: name, name, aliases: [], addresses: [] })),
    })
  expect(lab.reach("web", "own")).toBeUndefined()
  expect(on("bridge", "tools")).toBe("ok")
  expect(lab.reach("web", "own")).toMatch(/^s_web/)
  expect(on("bridge")).toBe("ok")
  expect([lab.reach("web", "own"), lab.addresses]).toEqual([undefined, []])
})

it("after a crash of its host, only a container that restarts still has its address", () => {
  const lab = new Lab()
  lab.run("once", "tools")
  const subnet = lab.addresses[0]?.replace(/\d+\/24$/, "")
  lab.run("always", "tools", { IPAMConfig: { IPv4Address: `${subnet}99` } }, { RestartPolicy: { Name: "always" } })
  expect(lab.addresses).toHaveLength(2)
  lab.cluster.crash("worker1")
  lab.cluster.start("worker1")
  lab.cluster.run(30_000)
  expect(lab.addresses).toEqual([`${subnet}99/24`])
  expect(lab.reach("always")).toBe("always")
})
