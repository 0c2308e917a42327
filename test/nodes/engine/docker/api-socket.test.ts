import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { expect, it, onTestFinished } from "vitest"
import { withApiSocket } from "../../../../nodes/engine/docker/api-socket.ts"
import type { ContainerRequest } from "../../../../nodes/engine/engine.ts"

it.each([
  ["docker.sock", true],
  ["drydock.sock", true],
  ["other.sock", false],
])("a task that mounts %s gets the socket for tasks: %s", (name, isReplaced) => {
  const folder = mkdtempSync(join(tmpdir(), "drydock-sockets-"))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const Source = join(folder, name)
  writeFileSync(Source, "")
  const spec: ContainerRequest["spec"] = {
    ContainerSpec: { Mounts: [{ Type: "bind", Source, Target: "/docker.sock" }] },
  }
  const replaced = [join(folder, "docker.sock"), join(folder, "drydock.sock")]

  const { request } = withApiSocket({ spec } as ContainerRequest, { replaced, daemon: "/data/api/docker.sock" })
  expect(request.spec.ContainerSpec?.Mounts).toMatchObject([{ Source: isReplaced ? "/data/api" : Source }])
})
