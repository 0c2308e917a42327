import { execFile, spawn, spawnSync } from "node:child_process"
import { once } from "node:events"
import { appendFileSync, existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs"
import { createServer } from "node:http"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { text } from "node:stream/consumers"
import { promisify } from "node:util"
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest"
import { httpEngine } from "../../client/connection/http.ts"
import type { Engine } from "../../client/engine-client.ts"
import { parseSshAddress } from "../../client/ssh/host.ts"
import { eventually } from "../support/eventually.ts"
import { main } from "../support/processes.ts"
import { hasSshd, type Sshd, startSshd } from "../support/sshd.ts"

describe.skipIf(!hasSshd())("with a real sshd", () => {
  const folder = mkdtempSync(join(tmpdir(), "ssh-"))
  const socket = join(folder, "engine.sock")
  const api = createServer({ keepAliveTimeout: 0 }, ({ url = "" }, response) => {
    if (url.includes("/events")) response.write('{"Type":"volume","Action":"create","Actor":{"ID":"x"},"time":1}\n')
    else response.end("{}")
  })
  api.on("upgrade", (_, stream) => {
    stream.write("HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n")
    stream.on("error", () => stream.destroy()).pipe(stream)
  })
  beforeAll(() => void api.listen(socket))
  afterAll(() => {
    api.close().closeAllConnections()
    rmSync(folder, { recursive: true, force: true })
  })

  async function start(settings = "") {
    const sshd = await startSshd(socket, settings)
    vi.stubEnv("PATH", sshd.env.PATH)
    onTestFinished(() => {
      vi.unstubAllEnvs()
      sshd.stop()
    })
    // A process keeps one connection for each name.
    const host = `ssh://${crypto.randomUUID()}.invalid`
    return { sshd, host, engine: httpEngine(host + socket, "test") }
  }

  async function follow(engine: Engine) {
    const events = engine.stream("/events", { signal: new AbortController().signal })
    expect(String((await events.next()).value)).toContain("volume")
    return events
  }

  /** It has no keepalives. */
  async function openUsersMaster(sshd: Sshd): Promise<void> {
    spawn("ssh", ["-M", "-N", "-o", "ServerAliveInterval=0", "server"], { stdio: "ignore" })
    await eventually("the user's login", () => existsSync(join(sshd.folder, "users-master")))
  }

  it.each([
    [40, 1, ""],
    [40, 1, "MaxSessions 1"],
    [16, 2, "DisableForwarding yes"],
    [3, 3, "DisableForwarding yes\nMaxSessions 1"],
    [3, 1, "DisableForwarding yes\nForceCommand docker system dial-stdio"],
  ])("%i streams take %i logins with the settings %j", async (length, logins, settings) => {
    const { sshd, engine } = await start(settings)
    await Promise.all(Array.from({ length }, () => follow(engine)))
    expect(sshd.logins()).toBe(logins)
  })

  it("commands, the engine and a socket share a login", async () => {
    const { sshd, host, engine } = await start()
    const remote = parseSshAddress(host).host
    await Promise.all([engine.get("/info"), httpEngine(`${host}/`, "test").get("/info")])
    for (let count = 0; count < 12; count++)
      expect(await text(remote.run(["sed", "s/a b/$c/"]).end("a b\n"))).toBe("$c\n")
    await expect(text(remote.run(["sh", "-c", "echo why >&2; exit 3"]))).rejects.toThrow("why")
    expect(sshd.logins()).toBe(1)
  })

  it.each(["", "DisableForwarding yes"])("output arrives whole after the end of input, with %j", async (settings) => {
    const { engine } = await start(settings)
    const stream = await engine.hijack("/attach")
    expect((await text(stream.end("x".repeat(8e6)))).length).toBe(8e6)
  })

  it("a dead link fails all streams, also on the user's own connection, and the next request logs in again", async () => {
    const { sshd, host, engine } = await start()
    const streams = [await follow(engine), await follow(httpEngine(`${host}/`, "test"))]
    const attached = await engine.hijack("/attach")
    await openUsersMaster(sshd)
    const borrowed = httpEngine(`${host}.invalid${socket}`, "test")
    streams.push(await follow(borrowed))
    expect(sshd.logins()).toBe(2)

    sshd.silence()
    await Promise.all([
      ...streams.map((events) => expect(events.next()).rejects.toThrow("ended the stream")),
      expect(text(attached)).rejects.toThrow("not responding"),
      expect(engine.get("/info")).rejects.toThrow("not responding"),
      expect(borrowed.get("/info")).rejects.toThrow("not responding"),
    ])
    await Promise.all([follow(engine), follow(borrowed)])
    expect(sshd.logins()).toBe(4)
  })

  it("an unknown host key is refused with ssh's error message", async () => {
    const { sshd, engine } = await start()
    writeFileSync(join(sshd.folder, "known_hosts"), "")
    await expect(engine.get("/info")).rejects.toThrow("Host key verification failed")
  })

  it("streams that do not fit on the user's own connection share another", async () => {
    const { sshd, engine } = await start()
    await openUsersMaster(sshd)
    await Promise.all(Array.from({ length: 16 }, () => follow(engine)))
    expect(sshd.logins()).toBe(2)
  })

  it("with ControlPersist in the user's configuration, the second command does not log in", async () => {
    const { sshd, host } = await start()
    appendFileSync(join(sshd.folder, "config"), "ControlMaster auto\nControlPersist 10m\n")
    onTestFinished(() => void spawnSync("ssh", ["-O", "exit", "server"], { env: sshd.env }))
    for (const name of ["first", "second"])
      await promisify(execFile)(process.execPath, [main, "-H", host + socket, "volume", "rm", name], { env: sshd.env })
    expect(sshd.logins()).toBe(1)
  })

  it("if ssh cannot share a login, requests take turns, and streams do not hold them up", async () => {
    const { sshd, engine } = await start()
    const script = `#!/bin/sh\ncase "$*" in *ControlMaster=yes*) exit 1; esac\nexec /usr/bin/ssh -F ${sshd.folder}/config "$@"`
    writeFileSync(join(sshd.folder, "ssh"), script)
    await engine.get("/info")

    const streams = Array.from({ length: 5 }, () => follow(engine))
    const aborted = expect(engine.get("/info", { signal: AbortSignal.timeout(1) })).rejects.toThrow("aborted")
    await Promise.all([...streams, aborted, ...Array.from({ length: 60 }, () => engine.get("/info"))])
    // Nine, unless the machine is so busy that requests count as streams.
    expect(sshd.logins()).toBeLessThan(20)
  })

  it("a killed command leaves no login and no file behind", async () => {
    const { sshd, host } = await start()
    const TMPDIR = mkdtempSync(join(folder, "tmp"))
    const command = spawn(process.execPath, [main, "-H", host + socket, "events"], { env: { ...sshd.env, TMPDIR } })
    await once(command.stdout, "data")
    expect(sshd.connections()).toBe(1)
    command.kill("SIGKILL")
    await eventually("the logout", () => sshd.connections() === 0)
    await eventually("the removal", () => !readdirSync(TMPDIR).some((name) => /^drydock-\w{6}$/.test(name)))
  })
})
