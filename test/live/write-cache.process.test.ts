import { execFileSync } from "node:child_process"
import { mkdtempSync, readFileSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { describe, expect, it, onTestFinished } from "vitest"
import { missingSlowDisk } from "../../testbed/slow-disk.ts"
import { WriteCache } from "../../testbed/write-cache.ts"
import { hasRequirement } from "../support/requirement.ts"

const writes = `
  const log = fs.openSync("log", "w+")
  fs.writeSync(log, "aaaa", 0)
  fs.fsyncSync(log)
  fs.writeSync(log, "bb", 0)
  fs.writeSync(log, "cc", 4)
  fs.writeFileSync("draft", "kept", { flush: true })
  fs.renameSync("draft", "renamed")
  fs.writeFileSync("unflushed", "lost")
`

function afterPowerCut(survives?: () => boolean) {
  const cache = new WriteCache()
  const cwd = mkdtempSync(join(tmpdir(), "drydock-power-"))
  onTestFinished(() => {
    cache.remove()
    rmSync(cwd, { recursive: true })
  })
  execFileSync(process.execPath, ["-e", writes], { cwd, env: cache.environment })
  cache.lose(cwd, survives)
  return ["log", "renamed", "unflushed"].map((name) => readFileSync(join(cwd, name), "utf8"))
}

describe.skipIf(!hasRequirement("Linux 5.19 and a C compiler", !missingSlowDisk()))("a power cut in chaos", () => {
  it("keeps only what was flushed", () => {
    expect(afterPowerCut()).toEqual(["aaaa", "kept", ""])
  })

  it("can keep a later write without an earlier one", () => {
    const answers = [false, true]
    expect(afterPowerCut(() => answers.shift() ?? false)[0]).toBe("aaaacc")
  })
})
