import { spawn, spawnSync } from "node:child_process"
import { once } from "node:events"
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { afterAll, describe, expect, it, onTestFinished } from "vitest"
import { command as down } from "../../../cli/up/down-command.ts"
import { isDaemonOf } from "../../../cli/up/process.ts"
import { StateFolder } from "../../../cli/up/state.ts"
import { eventually } from "../../support/eventually.ts"
import { main } from "../../support/processes.ts"
import { drydockAt } from "../container/session.ts"

const home = mkdtempSync(join(tmpdir(), "drydock-up-"))
afterAll(() => rmSync(home, { recursive: true }))

function drydock(args: ReadonlyArray<string>, variables = {}) {
  const child = spawn(process.execPath, [main, ...args], {
    env: { ...process.env, XDG_STATE_HOME: home, ...variables },
  })
  const ended = once(child, "exit").then(([code]) => code)
  onTestFinished(async () => {
    child.stdin.end()
    await ended
  })
  return { child, ended, errors: child.stderr.toArray().then((chunks) => chunks.join("")) }
}

const up = (managers: number) => ["up", "--engine", "sim:", "--managers", `${managers}`, "--workers", "0", "--"]

/** Its command exits with the code that it reads. */
async function startCluster(managers = 1) {
  const script = 'echo "$DOCKER_HOST$DOCKER_CONTEXT"; read code; exit $code'
  const running = drydock([...up(managers), "sh", "-c", script], { DOCKER_CONTEXT: "production" })
  const host = `${await once(running.child.stdout, "data")}`.trim()
  const folder = new StateFolder(dirname(host.replace("unix://", "")))
  const machines = folder.read()?.machines ?? expect.unreachable(host)
  const isGone = () =>
    !existsSync(folder.path) && !machines.some(({ name, pid = 0 }) => isDaemonOf(pid, folder.dataDir(name)))
  return { ...running, host, machines, isGone }
}

describe("up with a command", () => {
  it("runs twice at once, each with its own port, passes on the exit code and leaves nothing", async () => {
    const clusters = await Promise.all([startCluster(), startCluster()])
    for (const [index, { host }] of clusters.entries()) {
      const service = "service create -d --name shop_web -l com.docker.stack.namespace=shop -p 80:80 busybox sh -c"
      await drydockAt(host, [...service.split(" "), `echo ${index} >/tmp/index.html; httpd -f -h /tmp`])
      const { stdout, stderr } = await drydockAt(host, "compose -p shop port web 80".split(" "))
      expect(stdout, stderr).toMatch(/^127\.0\.0\.1:\d+\n$/)
      expect(await eventually("it serves", async () => (await fetch(`http://${stdout.trim()}`)).text())).toBe(
        `${index}\n`,
      )
    }
    for (const [index, { child, ended, isGone }] of clusters.entries()) {
      child.stdin.write(`${7 * index}\n`)
      expect([await ended, isGone()]).toEqual([7 * index, true])
    }
  })

  it.each(["SIGKILL", "SIGSTOP"])("keeps its DOCKER_HOST when the first manager gets %s", async (signal) => {
    const { host, machines } = await startCluster(3)
    await eventually(
      "all vote",
      async () => (await drydockAt(host, ["node", "ls"])).stdout.match(/Reachable/g)?.length === 2,
    )
    const pid = machines[0]?.pid ?? expect.unreachable()
    process.kill(pid, signal)
    await eventually("another answers", async () =>
      /\* +manager[23]/.test((await drydockAt(host, ["node", "ls"])).stdout),
    )
    if (signal === "SIGSTOP") process.kill(pid, "SIGKILL")
  })

  it.each([
    ["SIGINT", 130],
    ["SIGKILL", null],
  ] as const)("removes its cluster after %s", async (signal, code) => {
    const { child, ended, isGone } = await startCluster()
    child.kill(signal)
    expect(await ended).toBe(code)
    await eventually("it is gone", isGone)
  })

  it.each([
    [up(1), 125, "is empty"],
    [[...up(1), ""], 125, "is empty"],
    [["up", "--engine", "sim:", "web"], 1, "only after --"],
  ])("starts nothing for %j", async (args, code, message) => {
    const { ended, errors } = drydock(args)
    expect([await ended, await errors]).toEqual([code, expect.stringContaining(message)])
  })

  it("keeps the command's own 'down' from removing the default cluster", async () => {
    const usual = join(home, "drydock/up")
    mkdirSync(usual, { recursive: true })
    writeFileSync(join(usual, "cluster.json"), '{"format":1,"engine":"sim:","machines":[]}', { mode: 0o600 })
    const { ended, errors } = drydock([...up(1), process.execPath, main, "down", "--volumes"])
    expect(await errors).toContain("nothing was removed")
    expect([await ended, existsSync(usual)]).toEqual([1, true])
  })

  it("refuses the user's own engine, and names a program that is missing", async () => {
    expect(await drydock(["up", "--", "true"]).errors).toContain("needs --containers or --engine sim:")
    const { ended, errors } = drydock([...up(1), "no-such-program"])
    expect([await ended, await errors]).toEqual([127, "cannot run no-such-program: not found\n"])
  })
})

it("down removes the default cluster only after a yes if DOCKER_HOST names another", async () => {
  const [usual, other] = [join(home, "drydock/up"), join(home, "other")]
  for (const folder of [usual, other]) {
    mkdirSync(folder, { recursive: true })
    writeFileSync(join(folder, "cluster.json"), '{"format":1,"engine":"sim:","machines":[]}', { mode: 0o600 })
  }
  const DOCKER_HOST = `unix://${other}/manager1.sock`
  const terminal = {
    env: { DOCKER_HOST, XDG_STATE_HOME: home },
    isTerminal: true,
    console: { isTerminal: true },
    out: () => {},
    stdin: async () => Buffer.from("n\n"),
  }
  await expect(down.run(terminal as never, { flags: {} } as never)).rejects.toThrow("Nothing was changed")

  const script = (input: string) =>
    spawnSync(process.execPath, [main, "down"], {
      env: { ...process.env, DOCKER_HOST, XDG_STATE_HOME: home },
      input,
      encoding: "utf8",
    })
  expect(script("")).toMatchObject({ status: 1, stdout: expect.stringContaining(`drydock down --state-dir ${other}`) })
  expect(existsSync(usual)).toBe(true)
  expect([script("y\n").status, existsSync(usual), existsSync(other)]).toEqual([0, false, true])
})
