import { spawnSync } from "node:child_process"
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { expect, it, onTestFinished } from "vitest"

const rules = `import type { Mount } from "../../core/model/mounts.ts"
export const a = (mount: Mount) => mount.Type === "volume"
export const b = ({ ReadOnly: isReader }: Mount) => isReader
export const c = (mounts: Array<Mount | undefined>) => mounts[0]?.["ReadOnly"]
export const d = ({ Type }: Pick<Mount, "Type">) => Type
export const e = (container: { Type: string; ReadOnly: boolean }) => container.ReadOnly && container.Type
export const f = (): Mount => ({ Type: "bind", ReadOnly: true })
export const g = (service: Record<string, object>) => service.FolderHomes
// FolderHomes
`

it("lint refuses each way of reading a mount's Type or ReadOnly, or a record of where data is, outside scheduler/data", () => {
  const root = mkdtempSync(join(tmpdir(), "drydock-lint-"))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const files = {
    "tsconfig.json": JSON.stringify({ compilerOptions: { noEmit: true, allowImportingTsExtensions: true, types: [] } }),
    "core/model/mounts.ts": "export interface Mount { Type?: string; ReadOnly?: boolean; VolumeOptions?: object }",
    "scheduler/data/rules.ts": rules,
    "scheduler/placement/rules.ts": `${rules}export const h = ({ Home }: Record<string, string>) => 1`,
  }
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, name)), { recursive: true })
    writeFileSync(join(root, name), text)
  }

  const args = ["tools/mount-rules.mjs", join(root, "tsconfig.json")]
  const { status, stderr } = spawnSync(process.execPath, args, { encoding: "utf8" })
  expect([status, stderr.match(/^\S+:\d+/gm)]).toEqual([
    1,
    [2, 3, 4, 5, 8, 10].map((line) => `scheduler/placement/rules.ts:${line}`),
  ])
})
