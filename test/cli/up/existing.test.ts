import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { expect, it, onTestFinished } from "vitest"
import { httpEngine } from "../../../client/connection/http.ts"
import { drydock } from "../helper.ts"

/** The state folder of a cluster of which nothing runs. */
function stoppedCluster(file: string): string {
  const folder = mkdtempSync(join(tmpdir(), "drydock-"))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const state = {
    format: 1,
    id: "1",
    engine: `unix://${folder}/engine/none.sock`,
    machines: [],
    baseImage: "debian:12",
  }
  writeFileSync(join(folder, file), JSON.stringify(state), { mode: 0o600 })
  return folder
}

it.each(["cluster.json", "containers.json"])(
  "a dead socket beside %s gets the advice to run up again",
  async (file) => {
    const folder = stoppedCluster(file)
    await expect(httpEngine(`unix://${folder}/manager1.sock`, "test").get("/info")).rejects.toThrow(
      `try: drydock up --state-dir ${folder}`,
    )
  },
)

it("up refuses another base image for an existing cluster, and goes on to the engine with the same", async () => {
  const up = ["up", "--containers", "--state-dir", stoppedCluster("containers.json"), "--base-image"]
  expect((await drydock([...up, "debian:13"])).stderr).toContain("a cluster on debian:12 already exists")
  expect((await drydock([...up, "debian:12"])).stderr).toContain("none.sock")
})
