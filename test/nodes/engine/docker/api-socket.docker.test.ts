import * as Effect from "effect/Effect"
import { beforeAll, describe, expect, test, vi } from "vitest"
import { writeSocketLink } from "../../../../nodes/engine/docker/api-socket.ts"
import { DockerClient } from "../../../../nodes/engine/docker/client.ts"
import { missingDockerd } from "../../../support/dockerd.ts"
import { image, useDockerd } from "./use-dockerd.ts"

describe.skipIf(missingDockerd() !== undefined)("the link to the daemon's socket, where /var/run links to /run", () => {
  const real = useDockerd()

  beforeAll(async () => {
    const script = "rm -rf /var/run; mkdir -p /var /run; ln -s /run /var/run"
    await real.docker("run", "--name=linked", "--network=none", image, "sh", "-c", script)
    await real.docker("commit", "linked", "linked")
  })

  // Docker 29.7.0 refuses an archive whose entry leads through that link.
  test.each([
    ["/var/run/docker.sock", "/var/run", "/run/docker.sock"],
    ["/var/run/new/folder/docker.sock", "/var/run", "/run/new/folder/docker.sock"],
    ["/new/docker.sock", "/", "/new/docker.sock"],
  ])("at %s is unpacked in %s", async (link, folder, resolved) => {
    const { socketPath } = real.dockerd
    const client = new DockerClient({ socketPath })
    const call = vi.spyOn(client, "call")
    const id = await real.docker("create", "--network=none", "linked", "readlink", resolved)

    await Effect.runPromise(writeSocketLink(client, id, link, { replaced: [socketPath], daemon: "/api/docker.sock" }))

    expect(call.mock.lastCall?.[0].query).toEqual({ path: folder })
    expect(await real.docker("start", "--attach", id)).toBe("/.drydock/docker.sock")
  })
})
