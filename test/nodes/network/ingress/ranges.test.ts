import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Scope from "effect/Scope"
import fc from "fast-check"
import { describe, expect, it, onTestFinished, vi } from "vitest"
import { networkRecords } from "../../../../nodes/manager/dispatcher/network-records.ts"
import { publishedPortTables } from "../../../../nodes/network/driver/published-ports.ts"
import { makeIngress } from "../../../../nodes/network/ingress/ingress.ts"
import type { IngressLimits } from "../../../../nodes/network/ingress/limits.ts"
import { type IngressRoute, ingressRoutes, noTargets, shifted } from "../../../../nodes/network/ingress/routes.ts"
import { TcpPort } from "../../../../nodes/network/ingress/tcp-port.ts"
import { noChanges } from "../../../../nodes/network/record.ts"
import { NetworkView } from "../../../../nodes/network/view.ts"
import { replicas, World } from "../../../scheduler/world.ts"
import { until } from "../../../support/eventually.ts"

const taskAt = (port: number) => [{ nodeId: "n", taskId: "t", address: "10.0.0.5", port }]

const range = (first: number, length: number, targets: IngressRoute["targets"] = taskAt(first)): Array<IngressRoute> =>
  Array.from({ length }, (_, shift) => ({ protocol: "tcp", publishedPort: first + shift, targets, shift }))

function recordsOf(ports: number, tasks: number) {
  const world = new World()
  world.nodes(2)
  const Ports = range(10_000, ports).map(({ publishedPort }) => ({
    PublishedPort: publishedPort,
    TargetPort: publishedPort,
  }))
  world.create("media", { ...replicas(tasks), EndpointSpec: { Ports } })
  world.run(10_000)
  return networkRecords(world.store, "ingress")
}

function routesOf(put: ReturnType<typeof recordsOf>) {
  const view = new NetworkView()
  view.apply({ ...noChanges, put })
  return ingressRoutes(view)
}

it("nodes get the ports of twenty replicas once, and keep one list of targets", () => {
  const records = recordsOf(1_000, 20)
  expect(records.filter((record) => "ports" in record)).toMatchObject([{ kind: "service" }])
  const lists = new Set(routesOf(records).map(({ targets }) => targets))
  expect([...lists].map(({ length }) => length)).toEqual([20])
})

it("each task is asked on the port of its own version, whichever ports share their targets", () => {
  const records = recordsOf(1, 3)
  const number = fc.integer({ min: 1, max: 5 })
  const port = fc.record({ protocol: fc.constantFrom("tcp", "udp"), publishedPort: number, targetPort: number })
  const version = fc.uniqueArray(port, { selector: ({ protocol, publishedPort }) => `${publishedPort}/${protocol}` })
  fc.assert(
    fc.property(version, fc.tuple(version, version, version), (published, versions) => {
      const left = [...versions]
      const routes = routesOf(
        records.map((record) => {
          if (record.kind === "service") return { ...record, ports: published }
          return record.kind === "endpoint" ? { ...record, ports: left.pop() ?? [] } : record
        }),
      )
      const expected = published.map((wanted) =>
        versions
          .flatMap((ports) => {
            const own = ports.filter(({ protocol }) => protocol === wanted.protocol)
            const same = own.find(({ publishedPort }) => publishedPort === wanted.publishedPort)
            return (same ?? own.find(({ targetPort }) => targetPort === wanted.targetPort))?.targetPort ?? []
          })
          .sort(),
      )
      expect(
        routes.map(({ targets, shift }) =>
          shifted(targets, shift)
            .map((target) => target.port)
            .sort(),
        ),
      ).toEqual(expected)
    }),
  )
})

describe("the kernel's rules for a range", () => {
  const sizes = { vxlanNodes: new Set<string>(), vxlanMtu: 1_230, mtu: 1_450 }
  const tables = (routes: ReadonlyArray<IngressRoute>) =>
    publishedPortTables({ bridge: "bridge", subnet: "10.0.0.0/24", host: "::", sourcePorts: undefined, sizes, routes })

  it("are short, and leave out a port that is not its own", () => {
    const rules = tables(range(10_000, 10_000).toSpliced(5, 1)).get("drydock-ranges")
    expect(rules).toContain("{ 10000-10004, 10006-19999 }")
    expect(rules?.length).toBeLessThan(2_000)
  })

  it("lead each port to its own target port", () => {
    expect(tables(range(10_000, 100, taskAt(300))).get("drydock-ranges")).toContain("{ 10000 : 300, 10001 : 301, ")
  })

  it("are not written again for another service's port", () => {
    const both = tables([...range(80, 1), ...range(10_000, 100)])
    expect(both.get("drydock-ranges")).toBe(tables(range(10_000, 100)).get("drydock-ranges"))
    expect(both.get("drydock")).toBe(tables(range(80, 1)).get("drydock"))
  })
})

describe("a node with a range", () => {
  /** Its sockets are only noted. */
  function start(limits: Partial<IngressLimits> = {}) {
    const bound = new Map<TcpPort, number>()
    vi.spyOn(TcpPort.prototype, "listen").mockImplementation(function (this: TcpPort, _, port, listening, failed) {
      if ([...bound.values()].includes(port)) return failed(new Error("EADDRINUSE"))
      bound.set(this, port)
      listening()
    })
    vi.spyOn(TcpPort.prototype, "close").mockImplementation(function (this: TcpPort) {
      bound.delete(this)
    })
    const scope = Effect.runSync(Scope.make())
    onTestFinished(async () => {
      await Effect.runPromise(Scope.close(scope, Exit.void))
      await until(() => bound.size === 0)
      vi.restoreAllMocks()
    })
    const forwarded: Array<ReadonlyArray<IngressRoute>> = []
    const warnings: Array<string> = []
    const made = makeIngress({
      nodeId: "n",
      limits,
      addressOf: () => undefined,
      tunnel: { open: () => expect.unreachable() },
      warn: (message) => warnings.push(message),
      forward: async (routes) => void forwarded.push(routes),
    })
    return { ingress: Effect.runSync(Scope.provide(made, scope)), forwarded, warnings, open: () => [...bound.values()] }
  }

  it("changes its rules once when clients stop waiting for the first task", async () => {
    const { ingress, forwarded } = start({ opening_ms: 1 })
    ingress.set(range(10_000, 1_000, noTargets))
    await until(() => forwarded.length > 1)
    expect(forwarded.map((routes) => routes.filter(({ isOpening }) => isOpening).length)).toEqual([1_000, 0])
  })

  it("opens a later service's port before the rest of the range", async () => {
    const { ingress, open } = start()
    ingress.set(range(10_000, 1_000))
    ingress.set([...range(10_000, 1_000), ...range(80, 1)])
    await until(() => open().length === 1_001)
    expect(open().indexOf(80)).toBeLessThan(200)
  })

  it("publishes a port again that was still waiting to be closed", async () => {
    const { ingress, open } = start({ retry_ms: 3_600_000 })
    ingress.set(range(10_000, 1_000))
    await until(() => open().length === 1_000)
    ingress.set([])
    ingress.set(range(10_999, 1))
    await until(() => open().length <= 1)
    expect(open()).toEqual([10_999])
  })

  it("keeps file descriptors for other services, and opens the rest when some are free", async () => {
    const { ingress, open, warnings } = start({ rangePorts: 150, retry_ms: 1 })
    ingress.set(range(10_000, 100))
    ingress.set([...range(20_000, 90), ...range(10_000, 100), ...range(80, 1)])
    await until(() => warnings.length > 0)
    expect(open()).toHaveLength(151)
    expect(open()).toEqual(expect.arrayContaining([80, 10_099]))
    expect(warnings).toHaveLength(6)
    expect(warnings[0]).toContain("20050/tcp cannot be opened: the daemon's limit of open files")
    ingress.set(range(20_000, 90))
    await until(() => open().includes(20_089))
  })
})
