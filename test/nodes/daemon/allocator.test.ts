import { execFileSync } from "node:child_process"
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { expect, onTestFinished, test } from "vitest"
import { allocatorSettings } from "../../../nodes/daemon/allocator.ts"

test.each([
  ["sh", "dist/cli/main.js"],
  ["bash", "packaging/drydock.sh"],
])("%s %s gives only the daemon the allocator's settings, and keeps the operator's", (shell, launcher) => {
  const prefix = mkdtempSync(join(tmpdir(), "drydock-launcher-"))
  onTestFinished(() => rmSync(prefix, { recursive: true }))
  for (const folder of ["bin", "lib"]) mkdirSync(join(prefix, folder))
  copyFileSync(launcher, join(prefix, "bin/drydock"))
  writeFileSync(join(prefix, "lib/node"), "#!/bin/sh\nenv\n", { mode: 0o755 })
  const environment = (command: string, own: object = {}): string =>
    execFileSync(shell, [join(prefix, "bin/drydock"), command], {
      env: { PATH: `${prefix}/lib:${process.env.PATH}`, ...own },
      encoding: "utf8",
      timeout: 60_000,
    })
  for (const [name, value] of Object.entries(allocatorSettings)) {
    expect(environment("daemon")).toContain(`${name}=${value}\n`)
    expect(environment("daemon", { [name]: "7" })).toContain(`${name}=7\n`)
    expect(environment("version")).not.toContain(name)
  }
})
