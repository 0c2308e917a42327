import { afterEach, expect, it, vi } from "vitest"
import { AttachmentReporter } from "../../../../nodes/agent/attachment-reporter.ts"
import { StatusReporter } from "../../../../nodes/agent/status-reporter.ts"
import { PageWriter } from "../../../../nodes/manager/dispatcher/page-writer.ts"
import { Cluster } from "../../../../sim/index.ts"
import { sizeSuite } from "../../../../testbed/suites/sizes/run.ts"

const planted = vi.hoisted(() => ({ hasOneQueue: false }))

vi.mock(import("../../../../nodes/transport/connection/traffic-classes.ts"), async (load) => {
  const { classOf, repetitionKey } = await load()
  return {
    classOf: (envelope, bytes) => (planted.hasOneQueue && envelope.kind !== "raft" ? "bulk" : classOf(envelope, bytes)),
    repetitionKey: (envelope) => (planted.hasOneQueue ? undefined : repetitionKey(envelope)),
  }
})

afterEach(() => {
  planted.hasOneQueue = false
  vi.restoreAllMocks()
})

const [follower, worker] = [1, 3]

/** What fails in a run of these steps. By default, they aim at the worker. */
const failureOf = (...steps: ReadonlyArray<readonly [kind: string, m?: number, host?: number]>) =>
  sizeSuite.play({
    seed: 1,
    steps: steps.map(([kind, m = 0, n = worker]) => ({ act: { kind, n, m }, run_ms: 10_000 })),
  }).failure?.what

const sendWhole = () => vi.spyOn(PageWriter.prototype, "pagesOf").mockImplementation((message) => [message])

function ignoreLimits({ prototype }: typeof StatusReporter | typeof AttachmentReporter) {
  const { take } = prototype
  vi.spyOn(prototype, "take").mockImplementation(function (this: never, now, session) {
    return take.call(this, now, session, true)
  })
}

it("chaos finds that configs are sent once for each replica", () => {
  sendWhole()
  expect(failureOf(["mount large files", 1])).toContain('"assignments" has more than')
})

it("chaos finds that a worker which was filled in steps cannot be sent all its tasks", () => {
  sendWhole()
  const filling = [["mount large files"], ["add ten replicas"]] as const
  expect(failureOf(...filling)).toBeUndefined()
  expect(failureOf(...filling, ["reboot the worker"])).toContain('"assignments" has more than')
})

it("chaos finds that a status lists too many ports", () => {
  ignoreLimits(StatusReporter)
  expect(failureOf(["publish host ports"])).toContain("PortStatus.Ports")
})

it("chaos finds that an invalid address, or too many aliases, are sent to the leader", () => {
  ignoreLimits(AttachmentReporter)
  expect(failureOf(["attach containers", 0])).toContain("put.0.address")
  expect(failureOf(["attach containers", 1])).toContain("put.0.names")
})

it("chaos finds that heartbeats wait behind repeated messages", () => {
  const steps = [
    ["slow a host's links", 0, follower],
    ["create three configs", 0, follower],
  ] as const
  expect(failureOf(...steps)).toBeUndefined()
  planted.hasOneQueue = true
  expect(failureOf(...steps)).toContain("manager2 is down")
})

it("a user's test goes on after a message that a real node would refuse, and gets a warning", () => {
  ignoreLimits(StatusReporter)
  const warn = vi.spyOn(console, "warn").mockImplementation(() => {})
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 1 })
  cluster.createService({
    Name: "web",
    Mode: { Global: {} },
    TaskTemplate: { ContainerSpec: { Image: "nginx" } },
    EndpointSpec: { Ports: [{ Name: "a\nb", TargetPort: 80, PublishedPort: 80, PublishMode: "host" }] },
  })
  cluster.converge()
  expect(warn.mock.calls).toEqual([[expect.stringContaining("a real manager1 would refuse what worker1 has sent")]])
})
