import { mkdirSync, mkdtempSync, readdirSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import * as Effect from "effect/Effect"
import { expect, it, onTestFinished } from "vitest"
import { TaskFiles } from "../../../../nodes/engine/docker/files.ts"

it("a container keeps its secrets if it is created while a sweep's list is on its way", async () => {
  const folder = mkdtempSync(join(tmpdir(), "drydock-files-"))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  for (const name of ["listed", "removed"]) mkdirSync(join(folder, name))
  const files = new TaskFiles(folder, expect.unreachable)
  const write = Effect.sync(() => mkdirSync(join(folder, "new")))

  await Effect.runPromise(files.sweep(Effect.as(files.whileCreating("new", write), ["listed"])))
  expect(readdirSync(folder).sort()).toEqual(["listed", "new"])

  await Effect.runPromise(files.sweep(Effect.succeed(["listed"])))
  expect(readdirSync(folder)).toEqual(["listed"])
})
