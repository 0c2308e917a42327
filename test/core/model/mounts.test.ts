import { expect, it } from "vitest"
import type { Mount } from "../../../core/model/container-spec.ts"
import { useOf } from "../../../core/model/mounts.ts"

const volume = { Type: "volume", Target: "/data" } as const
const files = { "drydock.files": "image" }
const path = { ...volume, VolumeOptions: { Labels: { ...files, "drydock.shared-path": "shop_site" } } }

it.each<[string, Mount, string | undefined]>([
  ["named", { ...volume, Source: "data" }, "data"],
  ["named", { ...volume, Source: "seeded", VolumeOptions: { Labels: files } }, "seeded"],
  ["anchor", { ...volume, Source: "shop_host", Target: "/.drydock-host/srv" }, "shop_host"],
  ["anonymous", volume, undefined],
  ["driver", { ...volume, Source: "nfs", VolumeOptions: { DriverConfig: { Options: { type: "nfs" } } } }, "nfs"],
  ["path", path, "shop_site"],
  ["files", { ...volume, VolumeOptions: { Labels: files } }, undefined],
  ["host", { Source: "/srv/data", Target: "/data" }, "/srv/data"],
  ["host", { Source: "/var/lib/docker/volumes/a/_data", Target: "/data" }, "/var/lib/docker/volumes/a/_data"],
  ["system", { Source: "/var/run/docker.sock", Target: "/s" }, "/var/run/docker.sock"],
  ["tmpfs", { Type: "tmpfs", Target: "/data" }, undefined],
])("a mount is of the kind %s if it is %j", (kind, mount, name) => {
  expect(useOf(mount)).toMatchObject({ kind, volume: name })
})

it("only a mount without a name follows its service by default, and a label overrides that", () => {
  const spec = { Name: "web", TaskTemplate: {} }
  const labelled = { ...spec, Labels: { "drydock.volume./data": "per-node" } }
  const mounts = [{ ...volume, Source: "data" }, volume, path]
  expect(mounts.map((mount) => useOf(mount, spec).policy)).toEqual([undefined, "follow", "follow"])
  expect(mounts.map((mount) => useOf(mount, labelled).policy)).toEqual(["per-node", "per-node", "per-node"])
})
