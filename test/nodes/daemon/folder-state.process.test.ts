import { execFileSync } from "node:child_process"
import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { expect, it, onTestFinished, vi } from "vitest"
import { readFolderState } from "../../../nodes/daemon/copier/folder-state.ts"

function scratch(): string {
  const root = mkdtempSync(join(tmpdir(), "drydock-state-"))
  onTestFinished(() => rmSync(root, { recursive: true }))
  return root
}

it.each([
  ["true", "missing"],
  ["mkdir -p a/inner", "empty"],
  ["mkdir -p a/lost+found; touch a/lost+found/1 a/.gitkeep; mkfifo a/pipe", "empty"],
  ["mkdir b; ln -s b a", "empty"],
  ["mkdir -p a/inner; touch a/inner/.row", "filled"],
  ["mkdir b; touch b/row; ln -s b a", "filled"],
  ["touch a", "filled"],
])("after '%s', the path a is %s", async (script, state) => {
  const cwd = scratch()
  execFileSync("sh", ["-c", script], { cwd })
  expect(await readFolderState(join(cwd, "a"))).toBe(state)
})

it("a folder whose search hangs is unknown", async () => {
  const root = scratch()
  writeFileSync(join(root, "find"), "#!/bin/sh\nexec sleep 600\n", { mode: 0o755 })
  vi.stubEnv("PATH", `${root}:${process.env.PATH}`)
  onTestFinished(() => void vi.unstubAllEnvs())
  expect(await readFolderState(root)).toBe("unknown")
})
