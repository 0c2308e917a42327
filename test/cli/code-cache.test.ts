import { spawnSync } from "node:child_process"
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterEach, beforeEach, describe, expect, it } from "vitest"
import { cacheFolder } from "../../cli/code-cache.ts"
import { main } from "../support/watched-simulation.ts"

describe("the code cache of drydock compose", () => {
  let TMPDIR = ""
  const folder = () => join(TMPDIR, `drydock-code-cache-${process.geteuid?.()}`)
  beforeEach(() => {
    TMPDIR = mkdtempSync(join(tmpdir(), "drydock-cached-"))
  })
  afterEach(() => rmSync(TMPDIR, { recursive: true }))

  const services = (): string =>
    spawnSync(process.execPath, [main, "compose", "-p", "a", "-f", "-", "config", "--services"], {
      input: "services: { web: { image: nginx } }",
      encoding: "utf8",
      env: { TMPDIR },
    }).stdout

  it("is written once, and again if it is of another build or damaged", () => {
    expect(services()).toBe("web\n")
    const file = join(folder(), readdirSync(folder()).join())
    const { ino } = statSync(file)
    expect(services()).toBe("web\n")
    expect(statSync(file).ino).toBe(ino)
    const whole = readFileSync(file)
    for (const wrong of [Buffer.concat([Buffer.from("// x"), whole.subarray(4)]), whole.subarray(0, 80)]) {
      writeFileSync(file, wrong)
      expect(services()).toBe("web\n")
      expect(readFileSync(file).subarray(0, 90)).not.toEqual(wrong.subarray(0, 90))
    }
  })

  it("is not kept where others could change it, where there is no folder, or against Node's switch", () => {
    expect(cacheFolder({ TMPDIR, NODE_DISABLE_COMPILE_CACHE: "1" })).toBeUndefined()
    expect(cacheFolder({ TMPDIR: join(TMPDIR, "missing") })).toBeUndefined()
    expect(cacheFolder({ TMPDIR })).toBe(folder())
    chmodSync(folder(), 0o777)
    expect(services()).toBe("web\n")
    expect(readdirSync(folder())).toEqual([])
    rmSync(folder(), { recursive: true })
    mkdirSync(join(TMPDIR, "other"), { mode: 0o700 })
    symlinkSync("other", folder())
    expect(cacheFolder({ TMPDIR })).toBeUndefined()
  })
})
