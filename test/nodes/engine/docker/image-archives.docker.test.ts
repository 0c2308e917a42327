import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { basename, join } from "node:path"
import { afterAll, beforeAll, describe, expect, test } from "vitest"
import { type Dockerd, missingDockerd, startDockerd } from "../../../support/dockerd.ts"
import { type ServedSimulation, serveSimulation } from "../../../support/served-simulation.ts"
import { Shell } from "../../../support/transcript.ts"

describe.skipIf(missingDockerd() !== undefined)("images go between simulated and real engines", () => {
  const folder = mkdtempSync(join(tmpdir(), "drydock-archives-"))
  let dockerd: Dockerd
  let simulation: ServedSimulation
  let shell: Shell
  beforeAll(async () => {
    dockerd = await startDockerd()
    simulation = await serveSimulation("archives")
    const env = {
      PATH: process.env.PATH,
      HOME: folder,
      DOCKER_CONFIG: folder,
      DOCKER_BUILDKIT: "0",
      REAL: `unix://${dockerd.socketPath}`,
      SIMULATED: simulation.hosts.get("worker1"),
    }
    shell = new Shell(folder, env)
  })
  afterAll(async () => {
    shell?.close()
    await simulation?.close()
    await dockerd?.stop()
    rmSync(folder, { recursive: true, force: true })
  })

  test("a real engine loads what a simulated one has saved", async () => {
    await shell.type("printf 'FROM busybox:1.36\\nRUN echo made > /made\\nCMD cat /made\\n' > Dockerfile")
    await shell.type(
      "docker -H $SIMULATED build -q -t own:1 . 2> /dev/null; docker -H $SIMULATED pull -q memcached:alpine",
    )
    expect(await shell.type("docker -H $SIMULATED save own:1 memcached:alpine | docker -H $REAL load")).toBe(
      "Loaded image: own:1\nLoaded image: memcached:alpine",
    )
    // The ID is the digest of the config. containerd's store lists that of the manifest instead.
    const id = await shell.type("docker -H $SIMULATED images -q --no-trunc own:1")
    const [saved] = JSON.parse(await shell.type("docker -H $REAL save own:1 | tar -xO manifest.json"))
    expect(`sha256:${basename(saved.Config, ".json")}`).toBe(id)
    // Its programs are none; its files are there.
    const made = "docker -H $REAL create --name own own:1 > /dev/null; docker -H $REAL cp own:/made - | tar -xO"
    expect(await shell.type(made)).toBe("made")
  })

  test("a simulated engine loads what a real one has saved, and runs it", async () => {
    expect(await shell.type("docker -H $REAL tag busybox:1.36 real:1; docker -H $REAL save real:1 > real.tar")).toBe("")
    expect(await shell.type("docker -H $SIMULATED load -i real.tar")).toBe("Loaded image: real:1")
    expect(await shell.type("docker -H $SIMULATED run --rm real:1 sh -c 'echo it runs'")).toBe("it runs")
    // Also when it comes back.
    expect(await shell.type("docker -H $SIMULATED save real:1 | docker -H $REAL load")).toBe("Loaded image: real:1")
    expect(await shell.type("docker -H $REAL run --rm real:1 echo again")).toBe("again")
  })
})
