import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { describe, expect, test } from "vitest"
import { filesLabel } from "../../../../core/model/data/project-files.ts"
import { missingDockerd } from "../../../support/dockerd.ts"
import { image, requestOf, useDockerd } from "./use-dockerd.ts"

describe.skipIf(missingDockerd() !== undefined)("one writable file of a project, on a real engine", () => {
  const real = useDockerd()
  const inVolume = (volume: string, script: string) =>
    real.docker("run", "--rm", "--network=none", "-v", `${volume}:/v`, image, "sh", "-c", script)
  const mounting = (Source: string) => {
    const VolumeOptions = { Subpath: "file", Labels: { [filesLabel]: image } }
    return requestOf({ Mounts: [{ Type: "volume", Source, Target: "/state", VolumeOptions }] })
  }

  test("can be written, but not replaced with a link", async () => {
    await inVolume("written", "echo one >/v/file")
    const id = await real.bench.run(mounting("written"))
    await real.exec(id, "sh", "-c", "echo two >>/state; ln -sf /etc/hostname /.drydock-files/0/file; true")
    expect(await inVolume("written", "cat /v/file")).toBe("one\ntwo")
  })

  test("is not mounted if it is a link to a file of the node", async () => {
    const marker = join(real.dockerd.folder, "marker")
    writeFileSync(marker, "of the node")
    await inVolume("linked", `ln -s ${marker} /v/file`)
    await expect(real.bench.run(mounting("linked"))).rejects.toThrow(/escapes|replaced with a link/)
  })

  test("is reported as unsafe if 0.5.0 has mounted it", async () => {
    const label = "--label=com.docker.swarm.node.id=node1"
    await real.docker("create", label, "-v", "earlier:/.drydock-files/0", image, "true")
    expect(await real.bench.ask({ op: "list" })).toMatchObject({ reply: { containers: [{ isUnsafe: true }] } })
  })
})
