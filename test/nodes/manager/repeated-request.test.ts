import * as Result from "effect/Result"
import { expect, it } from "vitest"
import { Cluster } from "../../../sim/index.ts"

it("a leader that once refused a request returns the success that another leader has committed since", () => {
  const cluster = new Cluster({ seed: 1, managers: 2, workers: 0 })
  const spec = { Name: "web", TaskTemplate: { ContainerSpec: { Image: "nginx" } } }
  const request = { op: "service.create", spec } as const
  const successes: Array<boolean> = []
  cluster.world.observe((_, output) => {
    const envelope = output.type === "send" ? output.envelope : undefined
    if (envelope?.kind === "forwarded" && envelope.id === "repeated" && envelope.outcome.type === "answered")
      successes.push(Result.isSuccess(envelope.outcome.answer))
  })
  function forwardAndChangeLeader(): void {
    const leader = cluster.world.leader()
    const id = cluster.world.hosts.find((host) => host !== leader)?.nodeId ?? ""
    leader?.node?.runtime.receive({ id, role: "manager" }, { kind: "forward", id: "repeated", request })
    cluster.run("1s")
    cluster.transferLeadership()
    cluster.run("2s")
  }
  cluster.request(request)
  forwardAndChangeLeader()
  cluster.removeService("web")
  forwardAndChangeLeader()
  forwardAndChangeLeader()
  expect(successes).toEqual([false, true, true])
})
