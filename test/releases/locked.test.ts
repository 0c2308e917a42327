import { createHash } from "node:crypto"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { gunzipSync } from "node:zlib"
import { expect, it, onTestFinished } from "vitest"
import { credentialsOf } from "../../nodes/daemon/platform/credentials.ts"
import { IdentityFile } from "../../nodes/daemon/platform/identity-file.ts"
import { ChunkFolder } from "../../nodes/daemon/shipping/chunk-folder.ts"
import { fail, StoredManagers, unpacked } from "./stored-cluster.ts"

it.each([
  ["0.6.0", "2026-12-30"],
  ["0.7.0", "2027-01-01"],
  ["0.8.0", "2027-01-02"],
  ["0.9.0", "2027-01-02"],
  ["0.10.0", "2027-01-03"],
  ["0.11.0", "2027-01-05"],
])(
  "a manager of %s with autolock opens with its key, and has its services and its encrypted layers",
  async (release, day) => {
    const root = await unpacked(release, "locked")
    const folder = join(root, "locked")
    const file = new IdentityFile(join(folder, "node.json"), fail)
    expect(file.load()).toEqual({ state: "locked" })
    const identity = file.unlock(readFileSync(join(root, "unlock-key"), "utf8").trim()) ?? expect.unreachable()
    await new Promise<void>((resolve) => file.save(identity, undefined, resolve))

    const managers = new StoredManagers([folder], Date.parse(day))
    onTestFinished(() => managers.close())
    expect(managers.ask({ op: "service.list", filters: {}, status: false })).toMatchObject([
      { Spec: { Name: "vault_site" } },
    ])

    const keys = { dataKey: () => credentialsOf(identity)?.dataKey, hasAutolock: () => true }
    const chunks = new ChunkFolder(join(folder, "shipped"), keys)
    let layers = ""
    for (const hash of await chunks.list()) {
      const content = gunzipSync(await chunks.read(hash))
      expect(createHash("sha256").update(content).digest("hex")).toBe(hash)
      layers += content
    }
    expect(layers).toContain("page locked")
  },
)
