import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { expect, it, onTestFinished } from "vitest"
import { StateFolder } from "../../../cli/up/state.ts"
import { reservePorts } from "../../support/ports.ts"
import { runDrydock, succeeded } from "../../support/processes.ts"

it("a daemon with a simulated engine runs the guestbook, which answers at its published port", async () => {
  const parent = mkdtempSync(join(tmpdir(), "drydock-up-"))
  const state = new StateFolder(join(parent, "cluster"))
  const env = { ...process.env, DOCKER_HOST: `unix://${state.socketPath("manager1")}` }
  const drydock = async (...args: string[]) => succeeded(await runDrydock(args, { env }))
  onTestFinished(async () => {
    await drydock("down", "--state-dir", state.path)
    rmSync(parent, { recursive: true })
  })

  const port = await reservePorts()
  const file = join(parent, "book/compose.yaml")
  cpSync("examples/guestbook", join(parent, "book"), { recursive: true })
  writeFileSync(file, readFileSync(file, "utf8").replace(/\d+:80\b/, `${port}:80`))
  await drydock("up", "--engine", "sim:", "--managers", "1", "--workers", "0", "--state-dir", state.path)
  const stdout = await drydock("deploy", "-f", file, "-p", "book", "--build-on", "manager")

  const [address] = new RegExp(`127[\\d.]+:${port}`).exec(stdout) ?? expect.fail(stdout)
  expect(await (await fetch(`http://${address}/`)).text()).toBe("Hello, visitor 1\n")
  await expect(drydock("exec", "book_proxy", "wget", "-qO-", "http://nosuch/")).rejects.toThrow("bad address")
}, 240_000)
