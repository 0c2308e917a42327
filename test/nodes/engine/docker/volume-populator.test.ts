import * as Effect from "effect/Effect"
import { expect, it, vi } from "vitest"
import { DockerClient } from "../../../../nodes/engine/docker/client.ts"
import { EngineError } from "../../../../nodes/engine/docker/error.ts"
import { VolumePopulator } from "../../../../nodes/engine/docker/volume-populator.ts"

it.each([404, 409])("a sweep goes on if the log probe is removing its own container (status %i)", (status) => {
  const docker = new DockerClient({ socketPath: "unused" })
  const call = vi.spyOn(docker, "call").mockImplementation(({ path }) => {
    if (path === "/containers/json") return Effect.succeed([{ Id: "probe" }])
    if (path === "/containers/probe") return Effect.fail(new EngineError({ message: "removed", status }))
    return Effect.succeed({ Volumes: [{ Name: "copy" }] })
  })

  Effect.runSync(new VolumePopulator(docker, "node").removeUnused)
  expect(call).toHaveBeenCalledWith({ method: "DELETE", path: "/volumes/copy" })
})
