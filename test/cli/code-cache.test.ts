import {
  chmodSync,
  chownSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  realpathSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterEach, beforeEach, describe, expect, it } from "vitest"
import { codeCacheFolder } from "../../cli/code-cache.ts"
import { drydockVersion } from "../../core/version.ts"

const user = process.geteuid?.() ?? 0
const own = `.cache/drydock/code/${drydockVersion}`
let HOME = ""

describe.skipIf(process.platform === "win32")("the folder of compiled code", () => {
  beforeEach(() => {
    HOME = realpathSync(mkdtempSync(join(tmpdir(), "drydock-home-")))
  })
  afterEach(() => rmSync(HOME, { recursive: true }))

  it("is created for its user alone, and replaces that of another release", () => {
    mkdirSync(join(HOME, own, "../0.0.1"), { recursive: true, mode: 0o700 })
    expect(codeCacheFolder({ HOME }, user)).toBe(join(HOME, own))
    expect(statSync(join(HOME, own)).mode & 0o777).toBe(0o700)
    expect(readdirSync(join(HOME, own, ".."))).toEqual([drydockVersion])
  })

  it.each([".", ".cache", ".cache/drydock", own])("is not used if the group can write to %s", (part) => {
    codeCacheFolder({ HOME }, user)
    chmodSync(join(HOME, part), 0o770)
    expect(codeCacheFolder({ HOME }, user)).toBeUndefined()
  })

  it("is not used through a link into a folder that others can write to", () => {
    mkdirSync(join(HOME, "shared/inner"), { recursive: true, mode: 0o700 })
    chmodSync(join(HOME, "shared"), 0o777)
    symlinkSync("shared/inner", join(HOME, ".cache"))
    expect(codeCacheFolder({ HOME }, user)).toBeUndefined()
  })

  it("is neither used nor created by root in another user's home", () => {
    if (user === 0) chownSync(HOME, 1234, 1234)
    expect(codeCacheFolder({ HOME }, 0)).toBeUndefined()
    expect(readdirSync(HOME)).toEqual([])
  })

  it("is left out without a home, or with a file in its place", () => {
    writeFileSync(join(HOME, ".cache"), "")
    for (const env of [{}, { HOME }, { HOME: join(HOME, "missing") }, { XDG_CACHE_HOME: "relative" }])
      expect(codeCacheFolder(env, user)).toBeUndefined()
  })
})
