import { execFileSync } from "node:child_process"
import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { expect, it, onTestFinished, vi } from "vitest"
import { haveSameIdentity } from "../../../../core/model/data/folders.ts"
import { storageOf } from "../../../../nodes/daemon/copier/folder-facts.ts"
import { readFolder, readListing, readRealPath } from "../../../../nodes/daemon/copier/folder-state.ts"

function scratch(): string {
  const root = mkdtempSync(join(tmpdir(), "drydock-state-"))
  onTestFinished(() => rmSync(root, { recursive: true }))
  return root
}

it.each([
  ["true", "missing"],
  ["ln -s disk/b a", "missing"],
  ["touch b; ln -s b a", "filled"],
  ["mkdir -p a/inner", "empty"],
  ["mkdir -p a/lost+found; touch a/lost+found/1 a/.gitkeep; mkfifo a/pipe", "empty"],
  ["mkdir b; ln -s b a", "empty"],
  ["mkdir -p a/inner; touch a/inner/.row", "filled"],
  ["mkdir b; touch b/row; ln -s b a", "filled"],
  ["touch a", "filled"],
])("after '%s', the path a is %s", async (script, state) => {
  const cwd = scratch()
  execFileSync("sh", ["-c", script], { cwd })
  expect(await readFolder(join(cwd, "a"))).toMatchObject({ state })
})

it("a folder whose search hangs is unknown", async () => {
  const root = scratch()
  writeFileSync(join(root, "find"), "#!/bin/sh\nexec sleep 600\n", { mode: 0o755 })
  vi.stubEnv("PATH", `${root}:${process.env.PATH}`)
  onTestFinished(() => void vi.unstubAllEnvs())
  expect(await readFolder(root)).toEqual({ state: "unknown" })
})

it("a folder keeps its identity behind a link and when it is renamed, and a copy has another", async () => {
  const cwd = scratch()
  const factsAfter = async (script: string, name: string) => {
    execFileSync("sh", ["-c", script], { cwd })
    return (await readFolder(join(cwd, name))).facts
  }
  const first = await factsAfter("mkdir a; touch a/row", "a")
  expect(await factsAfter("ln -s a link", "link")).toEqual(first)
  expect(await readRealPath(join(cwd, "link"))).toBe(first?.RealPath)
  expect(haveSameIdentity(first, await factsAfter("cp -a a copy", "copy"))).toBe(false)
  expect(haveSameIdentity(first, await factsAfter("mv a moved", "moved"))).toBe(true)
})

it("a folder's listing changes when a file grows", async () => {
  const root = scratch()
  writeFileSync(join(root, "rows"), "1")
  const before = await readListing(root)
  expect(await readListing(root)).toBe(before)
  writeFileSync(join(root, "rows"), "12")
  expect(await readListing(root)).not.toBe(before)
})

it.each([
  ["/srv/db", "local"],
  ["/mnt/my share/db", "network"],
  ["/mnt/my shared", "local"],
  ["/tmp/db", "memory"],
  ["/pool/db", undefined],
])("the storage of %s is %s", (path, storage) => {
  const mounts = [
    "tmpfs /tmp tmpfs rw 0 0",
    "/dev/sda1 / ext4 rw 0 0",
    "systemd-1 /mnt/my\\040share autofs rw 0 0",
    "nas:/export /mnt/my\\040share nfs4 rw 0 0",
    "a:b /pool fuse.mergerfs rw 0 0",
  ]
  expect(storageOf(path, `${mounts.join("\n")}\n`)).toBe(storage)
})
