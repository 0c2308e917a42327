import { mkdtempSync, statSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import * as Effect from "effect/Effect"
import { expect, it, onTestFinished } from "vitest"
import { containerLabel } from "../../../../core/model/labels/values/container-keys.ts"
import type { DockerClient } from "../../../../nodes/engine/docker/client.ts"
import { TaskFiles } from "../../../../nodes/engine/docker/files.ts"
import { removeFolder } from "../../../../nodes/engine/docker/files-folder.ts"
import { rootOf } from "../../../../nodes/engine/docker/remapped-root.ts"

it.runIf(process.getuid?.() === 0).each([
  ["/var/lib/docker", undefined, [70, 71]],
  ["/var/lib/docker/200000.300000", undefined, [200_070, 300_071]],
  ["/var/lib/docker/200000.300000", "host", [70, 71]],
])(
  "with the data root %s and userns_mode %s, a secret belongs to %j on the host",
  async (DockerRootDir, UsernsMode, owner) => {
    const folder = mkdtempSync(join(tmpdir(), "drydock-remap-"))
    onTestFinished(() => removeFolder(folder))
    const docker = { call: () => Effect.succeed({ DockerRootDir }) } as unknown as DockerClient
    const Secrets = [{ SecretID: "s1", SecretName: "key", File: { Name: "key", UID: "70", GID: "71", Mode: 0o400 } }]
    const Labels = { [containerLabel.name]: JSON.stringify({ UsernsMode }) }
    const request = {
      name: "app.1.task",
      labels: {},
      spec: { ContainerSpec: { Image: "app", Secrets, Labels } },
      secrets: [{ id: "s1", spec: { Name: "key", Data: "" } }],
    }
    const [mount] = await Effect.runPromise(new TaskFiles(folder, () => {}).write(request, rootOf(docker, request)))
    const { uid, gid } = statSync(mount?.source ?? "")
    expect([uid, gid]).toEqual(owner)
  },
)
