import { spawnSync } from "node:child_process"
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { expect, it, onTestFinished } from "vitest"
import { main } from "../support/processes.ts"

const script = readFileSync(new URL("0.15.0/nightly-backup.sh", import.meta.url), "utf8")

/** A folder with the script from the manual of 0.15.0, and a cluster of one node. Its restic only lists what it is given. */
function host() {
  const home = mkdtempSync(join(tmpdir(), "drydock-nightly-"))
  const write = (name: string, text: string): void => {
    writeFileSync(join(home, name), text)
    chmodSync(join(home, name), 0o755)
  }
  const env = {
    PATH: `${home}/bin:${process.env.PATH}`,
    HOME: home,
    DOCKER_HOST: `unix://${home}/up/manager1.sock`,
    RESTIC_PASSWORD_FILE: `${home}/password`,
  }
  const run = (line: string) => spawnSync("sh", ["-ec", line], { cwd: home, env, encoding: "utf8" })
  onTestFinished(() => {
    run("drydock down --state-dir up")
    rmSync(home, { recursive: true })
  })

  mkdirSync(join(home, "bin"))
  write("bin/drydock", `#!/bin/sh\nexec "${process.execPath}" "${main}" "$@"\n`)
  write("bin/restic", '#!/bin/sh\necho "restic $*"\n')
  write("bin/nightly", script.replaceAll("/var/backups/drydock", `${home}/out`).replaceAll("/etc/drydock-backup", home))
  write("password", "a made-up passphrase\n")
  write("folders", "")
  return { write, run }
}

it("the nightly script of 0.15.0 saves the rest, and fails until each host folder with files is saved or skipped", () => {
  const { write, run } = host()
  const service = (...volumes: ReadonlyArray<string>) => ({ image: "alpine", command: "sleep 1d", init: true, volumes })
  const web = { ...service("/srv/uploads:/uploads", "/srv/empty:/empty", "data:/data"), restart: "always" }
  write("compose.yaml", JSON.stringify({ name: "shop", services: { web }, volumes: { data: {} } }))
  write("stack.yml", JSON.stringify({ services: { app: service("/srv/empty:/spare", "/tmp:/files") } }))
  const prepared = run(`drydock up --engine sim: --managers 1 --workers 0 --state-dir up
    drydock deploy -q
    drydock stack deploy -q -c stack.yml wiki
    drydock exec shop_web touch /uploads/photo
    drydock exec wiki_app touch /files/page`)
  expect(prepared.status, prepared.stderr).toBe(0)

  const failed = run("nightly")

  expect(failed.stderr.match(/(?<=neither saved nor skipped in .*: ).*/g)?.sort()).toEqual([
    "shop web:/uploads",
    "wiki app:/files",
  ])
  expect(failed).toMatchObject({ status: 1, stdout: expect.stringMatching(/restic backup .*shop_data.tar.*forget/s) })
  write("folders", "pages wiki app:/files\nskip shop web:/uploads/")
  expect(run("nightly")).toMatchObject({ status: 0, stdout: expect.stringContaining("folder-pages.tar") })
})
