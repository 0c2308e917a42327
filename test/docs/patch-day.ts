// Runs the manual's script for patch day with an `ssh` that leaves each reboot to the test.

import { spawn } from "node:child_process"
import { once } from "node:events"
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { createInterface } from "node:readline"
import { onTestFinished } from "vitest"
import { main } from "../support/processes.ts"

const page = readFileSync(new URL("../../docs/guides/maintenance.md", import.meta.url), "utf8")
const [, script = ""] = /^```sh\n(#!\/bin\/sh\n# Usage: patch-day.*?)^```/ms.exec(page) ?? []

/** A host answers while the file with its boot ID exists. A reboot cuts the connection, as a real one may. */
const ssh = `#!/bin/sh
[ -f "$HOME/$1.boot" ] || exit 255
case "$*" in
  *boot_id) cat "$HOME/$1.boot" ;;
  *reboot) rm "$HOME/$1.boot"; echo "rebooting $1"; exit 255 ;;
esac`

/** Patches these nodes. `reboot` resolves once the host is up again. */
export async function patchDay(host: string, nodes: ReadonlyArray<string>, reboot: (node: string) => Promise<void>) {
  const home = mkdtempSync(join(tmpdir(), "drydock-patch-day-"))
  const write = (name: string, text: string): void => writeFileSync(join(home, name), text, { mode: 0o755 })
  write("drydock", `#!/bin/sh\nexec "${process.execPath}" "${main}" "$@"\n`)
  write("ssh", ssh)
  write("patch-day", script)
  for (const node of nodes) write(`${node}.boot`, "first")

  const env = { PATH: `${home}:${process.env.PATH}`, HOME: home, DOCKER_HOST: host }
  const child = spawn("sh", ["-c", 'exec patch-day "$@" 2>&1', "sh", ...nodes], {
    env,
    stdio: ["ignore", "pipe", "ignore"],
  })
  onTestFinished(() => {
    child.kill("SIGKILL")
    rmSync(home, { recursive: true })
  })
  const closed = once(child, "close")
  const lines: Array<string> = []
  for await (const line of createInterface({ input: child.stdout })) {
    lines.push(line)
    const [, node] = /^rebooting (.*)/.exec(line) ?? []
    if (node === undefined) continue
    await reboot(node)
    write(`${node}.boot`, "second")
  }
  const [code] = await closed
  return { code, output: lines.join("\n") }
}
