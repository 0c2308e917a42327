import * as Schema from "effect/Schema"
import { describe, expect, it } from "vitest"
import { type Allowance, offerOf } from "../../../core/model/labels/values/offer.ts"
import type { TaskState } from "../../../core/model/task.ts"
import { policies } from "../../../core/store/policy.ts"
import { TaskController } from "../../../nodes/agent/task-controller.ts"
import { defaultAgentTiming } from "../../../nodes/agent/timing.ts"
import { withAllowances, withHostOffer } from "../../../nodes/daemon/description/host-offer.ts"
import type { ContainerSummary } from "../../../nodes/engine/engine.ts"
import { ReportedNode } from "../../../nodes/transport/codec/reported.ts"
import { describeHost } from "../../../sim/docker/engine/description.ts"

/** A task as a leader that does not check it would assign it. The engine's own labels claim that all is allowed. */
function assigned(label: string, allowed: ReadonlyArray<Allowance>, State: TaskState, found?: ContainerSummary) {
  const description = withAllowances(describeHost("w1", { labels: { "drydock.allow": "privileged" } }), allowed)
  const options = {
    node: { id: "w1", description },
    timing: defaultAgentTiming,
    policy: policies.drydock,
    asksForDrain: false,
    controllers: new Map(),
  }
  const meta = { ID: "task", Version: { Index: 1 }, CreatedAt: "", UpdatedAt: "", SpecVersion: { Index: 1 } }
  const task = { ...meta, ServiceID: "app", Status: { Timestamp: "", State }, DesiredState: "running" } as const
  const spec = { ContainerSpec: { Image: "nginx", Labels: { "drydock.container": label } } }
  return TaskController.assigned(options, 0, { task, spec, serviceName: "app" }, found)
}

const privileged = '{"Privileged":true}'

describe("an agent", () => {
  it("prepares a privileged task only if its own daemon allows that", () => {
    expect(assigned(privileged, ["privileged"], "assigned").next(0)).toMatchObject({ op: "pull" })
    const refused = assigned(privileged, ["devices", "host-namespaces"], "assigned")
    expect(refused.next(0)).toBeUndefined()
    expect(refused.status).toMatchObject({ State: "rejected", Err: expect.stringContaining("--allow privileged") })
  })

  it("rejects a task whose label it cannot read, instead of running it without its keys", () => {
    const refused = assigned('{"OfALaterRelease":1}', [], "assigned")
    expect(refused.next(0)).toBeUndefined()
    expect(refused.status.Err).toContain('unknown field "OfALaterRelease"')
  })

  it("stops a privileged container when its daemon was restarted without the flag", () => {
    const running = assigned(privileged, [], "running", { containerId: "c", labels: {}, state: "running" })
    expect(running.next(1)).toMatchObject({ op: "stop", containerId: "c" })
    expect(running.status.State).toBe("failed")
  })
})

describe("a daemon's report of its devices", () => {
  const offered = (info: unknown, paths: ReadonlyArray<string>) => ({
    ...describeHost("w1"),
    Engine: { EngineVersion: "28.5.2", Labels: withHostOffer({}, info, paths) },
  })

  it("fits into a registration on a host with thousands of disks, and still names the other devices", () => {
    const disks = Array.from({ length: 3_000 }, (_, i) => `/dev/disk/by-id/wwn-${i}`)
    const description = offered({}, [...disks, "/dev/fuse"])
    expect(Schema.is(ReportedNode)(description)).toBe(true)
    expect(offerOf(description).devices).toEqual(["/dev/disk/by-id/*", "/dev/fuse"])
  })

  it("counts the GPUs for which the engine has a CDI specification", () => {
    const info = { Runtimes: { runc: {} }, DiscoveredDevices: [{ Source: "cdi", ID: "nvidia.com/gpu=all" }] }
    const offer = offerOf(offered(info, ["/dev/nvidia0", "/dev/nvidia1", "/dev/nvidiactl"]))
    expect(offer).toMatchObject({ gpus: ["0", "1"], runtimes: ["runc"] })
    expect(offer.devices).toContain("nvidia.com/gpu=all")
  })
})
