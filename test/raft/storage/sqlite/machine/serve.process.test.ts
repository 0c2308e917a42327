import { type ChildProcess, execFileSync, fork } from "node:child_process"
import { once } from "node:events"
import { copyFileSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { fileURLToPath } from "node:url"
import { afterAll, describe, expect, expectTypeOf, it, onTestFinished } from "vitest"
import { WebSocket } from "ws"
import { type AnyMachine, defineMachine } from "../../../../../raft/index.ts"
import {
  type Connection,
  type ConnectOptions,
  connect,
  type MachineServer,
  NotAppliedError,
  type ServeOptions,
} from "../../../../../raft/serve/index.ts"
import { checkServeOptions } from "../../../../../raft/serve/serve.ts"
import { hang_ms } from "../../../../support/eventually.ts"
import { counter } from "../../../machine/counter.ts"
import { serveWhenFree } from "./serve-when-free.ts"
import { freeMembers } from "./worlds.ts"

const root = mkdtempSync(join(tmpdir(), "serve-"))
afterAll(() => rmSync(root, { recursive: true }))

const newFolder = (): string => mkdtempSync(join(root, "group-"))
const secret = "a-secret-of-the-members"
const clientSecret = "a-secret-of-the-clients"

async function served(machine: AnyMachine, options: ServeOptions): Promise<MachineServer> {
  const server = await serveWhenFree(machine, options)
  onTestFinished(() => server.close())
  return server
}

function connected(options: ConnectOptions): Connection<typeof counter> {
  const connection = connect(counter, options)
  onTestFinished(() => connection.close())
  return connection
}

it("keeps an exact count while its processes are killed in turn, and then together", async () => {
  const members = await freeMembers(3)
  const folder = newFolder()
  const processes = new Map<number, ChildProcess>()
  const script = fileURLToPath(new URL("counter-server.mjs", import.meta.url))
  async function start(id: number): Promise<void> {
    const child = fork(script, [JSON.stringify({ id, members, folder })], { execArgv: [] })
    processes.set(id, child)
    await once(child, "message")
  }
  async function kill(id: number): Promise<void> {
    const child = processes.get(id)
    if (child?.kill("SIGKILL")) await once(child, "exit")
  }
  const all = (act: (id: number) => Promise<void>) => Promise.all([1, 2, 3].map(act))
  onTestFinished(async () => void (await all(kill)))
  await all(start)

  const { call } = connected({ members, timeout_ms: 60_000 })
  const counts: Array<number> = []
  let isDone = false
  const writers = Array.from({ length: 4 }, async () => {
    while (!isDone) counts.push(await call.add(1))
  })
  async function progress(): Promise<void> {
    for (const goal = counts.length + 40; counts.length < goal; ) await Promise.race([sleep(5), ...writers])
  }
  for (const id of [1, 2, 3]) {
    await progress()
    await kill(id)
    await progress()
    await start(id)
  }
  await all(kill)
  await all(start)
  await progress()
  isDone = true
  await Promise.all(writers)
  expect(counts.toSorted((a, b) => a - b)).toEqual(counts.map((_, at) => at + 1))
  expect(await call.count()).toBe(counts.length)
}, 120_000)

it("waits after a lost folder, says why, and goes on with a copy of the last member's files", async () => {
  const members = await freeMembers(3)
  const folder = newFolder()
  const { call } = connected({ members, timeout_ms: 60_000 })
  const founders = await Promise.all([1, 2].map((id) => served(counter, { id, members, folder })))
  await call.add(5)
  await expect.poll(() => founders.some((one) => one.status().recovering), { timeout: hang_ms }).toBe(false)
  for (const founder of founders) await founder.close()

  const waiting = [
    await served(counter, { id: 1, members, folder }),
    await served(counter, { id: 2, members, folder: newFolder() }),
  ]
  await expect(connected({ members, timeout_ms: 3_000 }).call.count()).rejects.toThrow(NotAppliedError)
  expect(waiting[1]?.status().recovering).toBe(true)
  expect(waiting[1]?.problems().join()).toContain("is recovering")
  for (const member of waiting) await member.close()

  const copy = newFolder()
  for (const name of readdirSync(folder).filter((one) => one.startsWith("member-1.")))
    copyFileSync(join(folder, name), join(copy, name.replace("-1", "-2")))
  await served(counter, { id: 1, members, folder })
  await served(counter, { id: 2, members, folder: copy })
  expect(await call.count()).toBe(5)
})

describe("authentication", () => {
  const handshake = (url: string, headers: Record<string, string>): Promise<string> =>
    new Promise((resolve) => {
      const socket = new WebSocket(url, { headers }).on("error", ({ message }) => resolve(message.slice(-3)))
      socket.on("open", () => {
        resolve("open")
        socket.terminate()
      })
    })

  it("admits a member only with the members' secret, a client with either, and no browser", async () => {
    const members = await freeMembers(2)
    await served(counter, { id: 1, members, folder: newFolder(), secret, clientSecret })
    const attempt = (path: string, given?: string, more = {}) =>
      handshake(`${members[1]}${path}`, given ? { authorization: `Bearer ${given}`, ...more } : {})
    const secrets = [secret, clientSecret, "another-long-secret", undefined]
    expect(await Promise.all(secrets.map((one) => attempt("/v1/1/member/2", one)))).toEqual([
      "open",
      "401",
      "401",
      "401",
    ])
    expect(await Promise.all(secrets.map((one) => attempt("/v1/1/client", one)))).toEqual([
      "open",
      "open",
      "401",
      "401",
    ])
    expect(await attempt("/v1/1/member/9", secret)).toBe("404")
    expect(await attempt("/v1/2/client", secret)).toBe("404")
    expect(await attempt("/v1/1/client", secret, { origin: "http://localhost" })).toBe("403")
  })

  it("works over TLS, and names a wrong secret or an untrusted certificate", async () => {
    const folder = newFolder()
    const request = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout key -out cert -days 1"
    const subject = "-subj /CN=test -addext subjectAltName=IP:127.0.0.1"
    execFileSync("openssl", `${request} ${subject}`.split(" "), { cwd: folder, stdio: "ignore" })
    const ca = readFileSync(join(folder, "cert"), "utf8")
    const tls = { cert: ca, key: readFileSync(join(folder, "key")), ca }
    const members = await freeMembers(2, "wss")
    for (const id of [1, 2]) await served(counter, { id, members, folder, secret, clientSecret, tls })
    expect(await connected({ members, secret: clientSecret, ca, timeout_ms: 30_000 }).call.add(2)).toBe(2)
    const failure = (options: Partial<ConnectOptions>) => {
      const { call } = connected({ members, timeout_ms: 150, ...options })
      return expect.poll(() => call.add(1).catch(String), { timeout: hang_ms })
    }
    await failure({ ca }).toMatch(/^NotAppliedError: add was not applied: .*the secret is wrong or missing/)
    await failure({ secret }).toMatch(/^NotAppliedError: .*self.signed certificate/)
  })

  // Only the check is called: nothing listens at these addresses or connects to them.
  it.each<[Partial<ServeOptions>, string]>([
    [{ members: { 1: "ws://a.example:1" } }, "a.example is not a loopback address, so the option secret is required"],
    [{ members: { 1: "ws://127.0.0.1:1", 2: "wss://127.0.0.1.example:1" } }, "the option secret is required"],
    [{ members: { 1: "ws://a.example:1" }, secret }, "the secret needs TLS"],
    [{ host: "0.0.0.0" }, "the option secret is required"],
    [{ host: "", secret }, "the secret needs TLS"],
    [{ members: { 1: "wss://a.example:1" }, secret }, "needs the option tls"],
    [{ secret: "short" }, "secret must have at least 16"],
    [{ clientSecret }, "clientSecret needs the option secret"],
    [{ members: { 1: "127.0.0.1:1" } }, "must be ws://HOST:PORT"],
    [{ id: 2 }, "members has no address for this member's ID"],
    [{ sessions: { idle_ms: 0 } }, "sessions.idle_ms must be a whole number above 0"],
    [{ peers: [] } as never, "unknown option peers of serve"],
  ])("refuses the options %j", (options, message) => {
    expect(() => checkServeOptions({ id: 1, members: { 1: "ws://127.0.0.1:1" }, folder: root, ...options })).toThrow(
      message,
    )
  })
})

describe("a group of one", () => {
  it("refuses calls that it cannot apply, and goes on", async () => {
    const members = await freeMembers(1)
    const older = defineMachine({ ...counter, commands: { add: counter.commands.add } })
    await served(older, { id: 1, members, folder: newFolder(), limits: { entry_bytes_max: 500 } })
    const connection = connected({ members })
    const { call } = connection
    expectTypeOf(call.add).toEqualTypeOf<(more: number) => Promise<number>>()
    await expect(call.reset()).rejects.toThrow("the member's machine has no command reset")
    await expect(call.add(Number.NaN)).rejects.toThrow("argument 1 of add is NaN")
    await expect(call.add("1".repeat(500) as never)).rejects.toThrow("larger than limits.entry_bytes_max")
    await expect(connection.with({ signal: AbortSignal.abort() }).add(1)).rejects.toThrow(NotAppliedError)
    for (const text of ["null", "{", '{"id":1,"type":"command","call":["add",1]}']) {
      const socket = new WebSocket(`${members[1]}/v1/1/client`).on("open", () => socket.send(text))
      expect((await once(socket, "close"))[0]).toBe(1007)
    }
    expect(await call.add(1)).toBe(1)

    const abort = new AbortController()
    const aborted = connection.with({ signal: abort.signal }).add(1)
    abort.abort()
    await expect(aborted).rejects.toThrow("the outcome of add is unknown: the call was aborted")
    connection.close()
    await expect(call.count()).rejects.toThrow("the connection is closed")
  })

  it("stops at a command in its log that it does not know, and keeps the log for a version that does", async () => {
    const options = { id: 1, members: await freeMembers(1), folder: newFolder() }
    const first = await served(counter, options)
    const { call } = connected({ members: options.members })
    await call.add(5)
    await first.close()
    const older = serveWhenFree(defineMachine({ ...counter, commands: {} }), options)
    await expect(older.then(({ closed }) => closed)).rejects.toThrow("this version of the machine has no command add")
    await served(counter, options)
    expect(await call.count()).toBe(5)
  })
})
