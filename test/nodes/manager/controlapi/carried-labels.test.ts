import * as Result from "effect/Result"
import fc from "fast-check"
import { beforeAll, describe, expect, it } from "vitest"
import type { Labels } from "../../../../core/model/common.ts"
import { containerLabel } from "../../../../core/model/labels/values/container-keys.ts"
import { dependsOnLabel } from "../../../../core/model/labels/values/dependencies.ts"
import { hooksLabel } from "../../../../core/model/labels/values/hooks.ts"
import { Cluster } from "../../../../sim/cluster/cluster.ts"

const on = (Service: string) => ({ "drydock.depends-on": JSON.stringify([{ Service, Condition: "service_started" }]) })

describe("labels that carry keys of a compose file", () => {
  let cluster: Cluster
  beforeAll(() => {
    cluster = new Cluster({ seed: "labels", managers: 1, workers: 0 })
  })
  const create = (Name: string, ofContainer: Labels, Labels: Labels = {}) =>
    cluster.createService({ Name, Labels, TaskTemplate: { ContainerSpec: { Image: "nginx", Labels: ofContainer } } })

  it.each([
    ["drydock.container", "", "it is not JSON"],
    ["drydock.container", "null", "it is null"],
    ["drydock.container", "[]", "cannot unmarshal array"],
    ["drydock.container", '{"Privileged":"yes"}', "cannot unmarshal string"],
    ["drydock.container", '{"privileged":true}', 'unknown field "privileged"'],
    ["drydock.container", '{"Binds":["/:/host"]}', 'unknown field "Binds"'],
    ["drydock.container", '{"__proto__":{"Privileged":true}}', 'unknown field "__proto__"'],
    ["drydock.container", '{"PidMode":"container:db"}', "PidMode must be host"],
    ["drydock.container", '{"ShmSize":-1}', "cannot unmarshal number -1"],
    ["drydock.container", '{"Devices":[{"PathOnHost":"sda"}]}', "not an absolute path"],
    ["drydock.container", '{"HostAddresses":[{"HostIp":"here"}]}', "not an IP address"],
    ["drydock.hooks", '{"PostStart":[{}]}', "a hook has no command"],
    ["drydock.hooks", '{"PreStop":[{"Cmd":["ls"],"Image":"x"}]}', 'unknown field "PreStop.Image"'],
  ])("%s=%s is refused: %s", (label, value, reason) => {
    expect(() => create("bad", { [label]: value })).toThrow(new RegExp(`invalid label ${label}: .*${reason}`))
  })

  it("are refused where they would have no effect", () => {
    expect(() => create("bad", {}, { "drydock.container": "{}" })).toThrow("must be a label of the container")
    expect(() => create("bad", on("db"))).toThrow("must be a label of the service")
    expect(() => create("bad", {}, { "drydock.run-once": "1" })).toThrow("only for jobs")
    expect(() => create("bad", {}, { "drydock.depends-on": '[{"Service":"db"}]' })).toThrow('unknown condition ""')
  })

  it("may name a service that does not exist yet, but may not close a cycle", () => {
    create("a", {}, on("b"))
    create("b", {}, on("c"))
    expect(cluster.tasks("b")[0]?.Status.Err).toBe("waiting for c to start, but it does not exist")
    expect(() => create("c", {}, on("a"))).toThrow("dependency cycle: c depends on itself through a")
    create("c", {})
    cluster.converge()
  })

  it("are read or refused, whatever JSON they hold", () => {
    const names = fc.constantFrom("Devices", "HostAddresses", "PreStart", "Service", "Tmpfs", "DeviceRequests", "Cmd")
    const values = fc.oneof(fc.jsonValue(), fc.dictionary(names, fc.jsonValue()))
    fc.assert(
      fc.property(values, (value) => {
        for (const label of [containerLabel, hooksLabel, dependsOnLabel])
          expect(Result.isResult(label.parse(JSON.stringify(value)))).toBe(true)
      }),
    )
  })
})
