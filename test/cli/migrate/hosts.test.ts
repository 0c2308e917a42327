import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { expect, it, onTestFinished } from "vitest"
import { locateHosts } from "../../../cli/migrate/hosts.ts"
import type { Node } from "../../../client/types.ts"

it("a host is not looked for at an address that it has given as its name", () => {
  const folder = mkdtempSync(join(tmpdir(), "drydock-hosts-"))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const name = `unix://${folder}/elsewhere.sock`
  const node = { ID: "w", Description: { Hostname: name }, Spec: { Role: "worker" }, Status: { Addr: "192.0.2.2" } }
  const access = { engine: `unix://${folder}/manager.sock`, nodes: {} }
  expect(locateHosts({ DOCKER_CONFIG: folder }, [node as Node], "m", access)).toEqual([
    { name, nodeId: "w", role: "worker", address: "192.0.2.2" },
  ])
})
