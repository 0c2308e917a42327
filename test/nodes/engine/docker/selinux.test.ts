import { mkdtempSync, readFileSync, writeFileSync } from "node:fs"
import { createServer } from "node:http"
import { tmpdir } from "node:os"
import { join } from "node:path"
import * as Effect from "effect/Effect"
import { expect, onTestFinished, test, vi } from "vitest"
import { DockerClient } from "../../../../nodes/engine/docker/client.ts"
import { Commands } from "../../../../nodes/engine/docker/commands.ts"
import { ContainerTracker } from "../../../../nodes/engine/docker/container-tracker.ts"
import { TaskFiles } from "../../../../nodes/engine/docker/files.ts"
import { removeFolder } from "../../../../nodes/engine/docker/files-folder.ts"
import { Networks } from "../../../../nodes/engine/docker/networks.ts"
import type { EngineEvent } from "../../../../nodes/engine/engine.ts"

const MountLabel = "system_u:object_r:container_file_t:s0:c1,c2"

// The test hosts have no SELinux, so the engine and chcon are mocks.
test("a container's secrets get its SELinux label before it can start", async () => {
  const folder = mkdtempSync(join(tmpdir(), "drydock-selinux-"))
  writeFileSync(join(folder, "chcon"), `#!/bin/sh\necho "$@" > ${folder}/arguments\n`, { mode: 0o755 })
  vi.stubEnv("PATH", `${folder}:${process.env.PATH}`)
  const socketPath = join(folder, "engine.sock")
  const engine = createServer((_, response) =>
    response.writeHead(200, { "Content-Type": "application/json" }).end(JSON.stringify({ Id: "c1", MountLabel })),
  )
  await new Promise<void>((resolve) => engine.listen(socketPath, resolve))
  onTestFinished(async () => {
    vi.unstubAllEnvs()
    engine.close()
    await removeFolder(join(folder, "files"))
    await removeFolder(folder)
  })
  const docker = new DockerClient({ socketPath })
  const events: Array<EngineEvent> = []
  const commands = new Commands({
    docker,
    nodeId: "node1",
    tracker: new ContainerTracker(),
    networks: new Networks(docker),
    files: new TaskFiles(join(folder, "files"), () => {}),
    emit: (event) => events.push(event),
  })
  const File = { Name: "key", UID: String(process.getuid?.()), GID: String(process.getgid?.()), Mode: 0o444 }
  const container = {
    name: "app.1.task",
    labels: {},
    spec: { ContainerSpec: { Image: "app", Secrets: [{ SecretID: "s1", SecretName: "key", File }] } },
    secrets: [{ id: "s1", spec: { Name: "key", Data: "" } }],
  }
  await Effect.runPromise(commands.execute(1, { op: "create", container }))
  expect(events).toMatchObject([{ type: "done" }])
  expect(readFileSync(join(folder, "arguments"), "utf8")).toBe(`-R -- ${MountLabel} ${folder}/files/app.1.task\n`)
})
