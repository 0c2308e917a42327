import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { expect, it, onTestFinished } from "vitest"
import { dockerSocket } from "../../../client/connection/endpoint.ts"
import { localEngines } from "../../../client/connection/local-engines.ts"

function emptyHome() {
  const HOME = mkdtempSync(join(tmpdir(), "drydock-home-"))
  onTestFinished(() => rmSync(HOME, { recursive: true }))
  return { HOME, XDG_RUNTIME_DIR: join(HOME, "run") }
}

it.each(["run", ".docker/run", ".docker/desktop", ".colima/default", ".config/colima/default"])(
  "an engine's socket is found in %s",
  (folder) => {
    const env = emptyHome()
    const path = join(env.HOME, folder, "docker.sock")
    mkdirSync(join(env.HOME, folder), { recursive: true })
    writeFileSync(path, "")
    expect(localEngines(env, [])).toEqual([dockerSocket, `unix://${path}`])
  },
)

it("DOCKER_HOST comes first, unless it is remote or names the cluster", () => {
  const first = (DOCKER_HOST: string) => localEngines({ ...emptyHome(), DOCKER_HOST }, ["unix:///manager"])[0]
  expect(["unix:///own", "ssh://far", "unix:///manager"].map(first)).toEqual([
    "unix:///own",
    dockerSocket,
    dockerSocket,
  ])
})
