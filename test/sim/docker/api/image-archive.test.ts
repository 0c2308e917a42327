import * as Effect from "effect/Effect"
import { expect, it } from "vitest"
import { file } from "../../../../core/files/entry.ts"
import { pack } from "../../../../core/tar/tar.ts"
import { unpackImages } from "../../../../sim/docker/api/image-archive.ts"

const archiveOf = (images: number) =>
  pack([["manifest.json", file(JSON.stringify(Array(images).fill({ Config: "config.json", Layers: [] })))]])

it("an archive's images are all read, or the archive is refused", async () => {
  expect(await Effect.runPromise(unpackImages(archiveOf(200)))).toHaveLength(200)
  const refusal = await Effect.runPromise(Effect.flip(unpackImages(archiveOf(201))))
  expect(refusal.message).toContain("has 201 images")
})
