import { describe, expect, it } from "vitest"
import { engineOf } from "../../../client/connection/in-process.ts"
import { installedEngines } from "../../../client/connection/local-engines.ts"
import { missingModules } from "../../../client/container-nodes/kernel.ts"
import { checkOuterEngine, obstacleOf } from "../../../client/container-nodes/outer-engine.ts"

const laptop = { ID: "laptop", OSType: "linux", MemTotal: 2 * 1024 ** 3, Swarm: { LocalNodeState: "inactive" } }

function check(info: object, lists: Record<string, object[]> = {}) {
  const engine = engineOf(async (request) => Response.json(lists[new URL(request.url).pathname] ?? []))
  return checkOuterEngine({ name: "unix:///docker.sock", engine, info: { ...laptop, ...info } }, 3, {})
}

describe("the engine for nodes in containers", () => {
  it("is never the one that DOCKER_HOST names", () => {
    expect(installedEngines({ DOCKER_HOST: "unix:///production.sock" })).not.toContain("unix:///production.sock")
  })

  it("may be an ordinary one", () => expect(check({})).resolves.toBeUndefined())

  it.each([
    ["is a node of a swarm", { Swarm: { LocalNodeState: "locked" } }, {}],
    ["has the task web.1", {}, { "/containers/json": [{ Names: ["/web.1"] }] }],
    ["has the cluster's network shop", {}, { "/networks": [{ Name: "shop" }] }],
    ["is rootless", { SecurityOptions: ["name=seccomp,profile=builtin", "name=rootless"] }, {}],
    ["does not run Linux containers", { OSType: "windows" }, {}],
    ["has 1GiB of memory", { MemTotal: 1024 ** 3 }, {}],
  ])("is refused if it %s", (reason, info, lists) => expect(check(info, lists)).rejects.toThrow(reason))

  it("may have Colima's default memory for five nodes", () => {
    expect(obstacleOf({ ...laptop, MemTotal: 1_980 * 1024 ** 2 }, 5, [])).toBeUndefined()
  })

  it("is refused if its kernel lacks a module", () => {
    expect(obstacleOf(laptop, 3, ["vxlan"])).toContain("lacks the modules vxlan")
  })

  it.each([
    [{}, false],
    [{ config: "\nCONFIG_VXLAN=m" }, false],
    [{ config: "\nCONFIG_VXLAN=y", modules: "" }, false],
    [{ modules: "kernel/drivers/net/vxlan/vxlan.ko.xz:" }, false],
    [{ config: "\n# CONFIG_VXLAN is not set" }, true],
    [{ config: "\nCONFIG_VXLAN=m", modules: "kernel/net/openvswitch/vport-vxlan.ko:" }, true],
  ])("with the kernel %j lacks vxlan: %s", (kernel, isMissing) => {
    expect(missingModules(kernel).includes("vxlan")).toBe(isMissing)
  })
})
