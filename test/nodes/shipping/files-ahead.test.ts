import { expect, it, onTestFinished, vi } from "vitest"
import { shipFiles } from "../../../client/shipping/ship.ts"
import { file } from "../../../core/files/entry.ts"
import { filesLabel } from "../../../core/model/data/project-files.ts"
import { pack } from "../../../core/tar/tar.ts"
import { AgentConnection } from "../../../sim/docker/engine/agent-connection.ts"
import { Shipper, webSpec } from "./shipper.ts"

it("an update that changes only a project's files unpacks them before it stops the old task", async () => {
  const shop = new Shipper(1)
  const deploy = async (text: string): Promise<void> => {
    const options = { manager: shop.client("manager1"), stack: "shop", name: "files" }
    const { image } = await shop.cluster.call(() => shipFiles(pack([["files/page", file(text)]]), options))
    const Mounts = [{ Type: "volume", Target: "/site", VolumeOptions: { Labels: { [filesLabel]: image } } }] as const
    const spec = webSpec("nginx:alpine")
    shop.release({ ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: { Image: "nginx:alpine", Mounts } } })
    await shop.cluster.untilConverged()
  }
  await deploy("one")

  const begin = vi.spyOn(AgentConnection.prototype, "begin")
  onTestFinished(() => begin.mockRestore())
  await deploy("two")
  const commands = begin.mock.calls.map(([, , { op }]) => op)
  expect(commands.filter((op) => ["unpack", "stop", "start"].includes(op))).toEqual(["unpack", "stop", "start"])
  expect(shop.cluster.exec(shop.cluster.running("shop_web")[0], "cat /site/page").stdout).toBe("two")
})
