import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterEach, beforeEach, describe, expect, it } from "vitest"
import { IdentityFile } from "../../../../nodes/daemon/platform/identity-file.ts"
import { newUnlockKey } from "../../../../nodes/transport/autolock/sealing.ts"
import { identity } from "../../node/identity.ts"

let folder = ""
let path = ""
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "drydock-identity-"))
  path = join(folder, "node.json")
})
afterEach(() => rmSync(folder, { recursive: true, force: true }))

const open = () =>
  new IdentityFile(path, (error) => {
    throw error
  })
const save = (key?: string) => new Promise<void>((resolve) => open().save(identity, key, resolve))

describe("the node's identity file", () => {
  it("is absent at first, loads what was saved, and is absent again after a wipe", async () => {
    expect(open().load()).toEqual({ state: "none" })
    await save()
    expect(open().load()).toEqual({ state: "open", identity })
    const file = open()
    file.wipe()
    await new Promise<boolean>((resolve) => file.whenIdle(resolve))
    expect(open().load()).toEqual({ state: "none" })
  })

  it("can be read by its owner alone", async () => {
    await save()
    expect((statSync(path).mode & 0o777).toString(8)).toBe("600")
  })

  it("is the latest of several saves by the time that any of them is confirmed", async () => {
    const file = open()
    const found = await Promise.all(
      ["a", "b", "c"].map(
        (addr) => new Promise((resolve) => file.save({ ...identity, addr }, undefined, () => resolve(open().load()))),
      ),
    )
    expect(found).toEqual(Array(3).fill({ state: "open", identity: { ...identity, addr: "c" } }))
  })

  it("is not brought back by a save that was in progress when it was wiped", async () => {
    const file = open()
    file.save(identity, undefined, () => expect.unreachable("a wiped identity is not confirmed"))
    file.wipe()
    await new Promise<boolean>((resolve) => file.whenIdle(resolve))
    expect(open().load()).toEqual({ state: "none" })
  })

  it("is encrypted under an unlock key, and opens only with that key", async () => {
    const key = newUnlockKey()
    await save(key)
    expect(readFileSync(path, "utf8")).not.toMatch(/"n1"|nodeId|secret material/)
    expect(open().load()).toEqual({ state: "locked" })
    expect(open().unlock(newUnlockKey())).toBeUndefined()
    expect(open().unlock("nonsense")).toBeUndefined()
    expect(open().unlock(key)).toEqual(identity)
    await save()
    expect(open().load()).toEqual({ state: "open", identity })
  })

  it("is left alone when a later release wrote it, which the refusal names", () => {
    const text = '{"format":2,"release":"9.1.0","identity":{}}'
    writeFileSync(path, text)
    expect(() => open().load()).toThrow(
      /has format 2, written by Drydock 9\.1\.0\. This is Drydock \d.* Start Drydock 9\.1\.0/,
    )
    expect(readFileSync(path, "utf8")).toBe(text)
  })

  it.each(["", "{", '{"format":1,"identity":{}}', '{"format":1,"identity":{"nodeId":"n1"}}'])(
    "is refused if it is damaged: %j",
    (text) => {
      writeFileSync(path, text)
      expect(() => open().load()).toThrow(/cannot be read: it is damaged/)
    },
  )

  it("says when the disk refuses", async () => {
    const failures: Array<unknown> = []
    const file = new IdentityFile(join(folder, "nosuch/node.json"), (error) => failures.push(error))
    file.save(identity, undefined, () => failures.push("durable"))
    await file.close()
    expect(failures).toHaveLength(1)
    expect(String(failures[0])).toContain("ENOENT")
  })
})
