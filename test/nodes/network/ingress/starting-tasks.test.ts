import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Scope from "effect/Scope"
import { describe, expect, it, onTestFinished, vi } from "vitest"
import { earlyNamesLabel } from "../../../../core/model/labels/project-labels.ts"
import { networkRecords } from "../../../../nodes/manager/dispatcher/network-records.ts"
import { makeIngress } from "../../../../nodes/network/ingress/ingress.ts"
import { type IngressRoute, ingressRoutes } from "../../../../nodes/network/ingress/routes.ts"
import { NetworkView } from "../../../../nodes/network/view.ts"
import { replicas, World } from "../../../scheduler/world.ts"

const tick_ms = 100

function fateOfClients({ isOpening, targets }: IngressRoute) {
  if (isOpening) return "wait"
  return targets.length > 0 ? "served" : "refused"
}

/** A service that has run for a while, and whose next tasks take so long to become healthy. */
function publish(start_ms: number, Labels: Record<string, string> = { [earlyNamesLabel]: "true" }) {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] })
  const scope = Effect.runSync(Scope.make())
  onTestFinished(() => {
    Effect.runSync(Scope.close(scope, Exit.void))
    vi.useRealTimers()
  })

  let fates: Array<string> = []
  const made = makeIngress({
    nodeId: "node1",
    addressOf: () => undefined,
    tunnel: { open: () => expect.unreachable() },
    warn: expect.unreachable,
    forward: (routes) => {
      fates.push(...routes.map(fateOfClients))
      // Only the kernel's rules matter here. Until they are confirmed, no socket is opened.
      return new Promise(() => {})
    },
  })
  const ingress = Effect.runSync(Scope.provide(made, scope))

  const world = new World()
  world.nodes(2)
  const EndpointSpec = { Ports: [{ PublishedPort: 443, TargetPort: 443 }] }
  const id = world.create("proxy", {
    ...replicas(1),
    Labels,
    EndpointSpec,
    UpdateConfig: { Parallelism: 1, Order: "start-first" },
  })

  /** What happens to new clients in that time, phase by phase. */
  function during(duration_ms: number) {
    fates = []
    for (let passed = 0; passed < duration_ms; passed += tick_ms) {
      world.run(tick_ms)
      vi.advanceTimersByTime(tick_ms)
      const view = new NetworkView()
      view.apply({ leave: [], drop: [], put: networkRecords(world.store, "ingress") })
      view.setUnreachable(
        [...world.store.all("nodes")].flatMap(({ ID, Status }) => (Status.State === "down" ? ID : [])),
      )
      ingress.set(ingressRoutes(view))
    }
    return fates.filter((fate, index) => fate !== fates[index - 1])
  }

  during(20_000)
  for (const image of ["app:1", "app:2"]) world.behaviours.set(image, { start: start_ms })
  const loseNode = () => world.down(world.running(id)[0]?.NodeID ?? "")
  return { world, id, during, loseNode }
}

describe("clients of a published port", () => {
  it("wait while the replacement of a project's only task starts", () => {
    const { during, loseNode } = publish(3_000)
    loseNode()
    expect(during(30_000)).toEqual(["refused", "wait", "served"])
  })

  it("are refused again if the task takes long to become healthy", () => {
    const { during, loseNode } = publish(15_000)
    loseNode()
    expect(during(30_000)).toEqual(["refused", "wait", "refused", "served"])
  })

  it("stop waiting when the task is given up", () => {
    const { world, id, during, loseNode } = publish(15_000)
    loseNode()
    expect(during(7_000)).toEqual(["refused", "wait"])
    world.scale(id, 0)
    expect(during(1_000)).toEqual(["refused"])
  })

  it("do not wait while another task is healthy", () => {
    const { world, id, during } = publish(3_000)
    world.image(id, "app:2")
    expect(during(30_000)).toEqual(["served"])
  })

  it("are refused as in Swarm if the service is not part of a project", () => {
    const { during, loseNode } = publish(3_000, {})
    loseNode()
    expect(during(30_000)).toEqual(["refused", "served"])
  })
})
