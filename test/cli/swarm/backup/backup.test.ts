import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { gunzipSync, gzipSync } from "node:zlib"
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest"
import { main } from "../../../../cli/run.ts"
import { httpEngine } from "../../../../client/connection/http.ts"
import { LiveWorld } from "../../../nodes/daemon/live-world.ts"
import { eventually } from "../../../support/eventually.ts"

const world = new LiveWorld(15)
const folder = mkdtempSync(join(tmpdir(), "drydock-backup-"))
const inFolder = (name: string) => join(folder, name)

const drydock = (at: number, line: string, stdin = "") => drydockAt(world.machines[at]?.host ?? "", line, stdin)

async function drydockAt(host: string, line: string, stdin = "") {
  let text = ""
  const write = (more: string | Uint8Array) => {
    text += more
  }
  const connect = () => ({
    engine: httpEngine(host, "test"),
    host,
    out: write,
    err: write,
    isTerminal: false,
    columns: 120,
    env: {},
    cwd: folder,
    stdin: async () => Buffer.from(stdin),
    now: Date.now,
    sleep: async () => {},
    onInterrupt: () => () => {},
  })
  return { code: await main(line.split(" "), { out: write, err: write, connect }), text }
}

const refusal = (text: string) => ({ code: 1, text: expect.stringContaining(text) })
let passphrase = ""

beforeAll(async () => {
  await world.start()
  await drydock(0, "swarm init")
  await drydock(0, "secret create password -", "correct horse")
  await drydock(0, "service create --detach --no-resolve-image --name web --secret password nginx:1")
  await drydock(0, "volume default stay")
  await drydock(0, "service update --detach --no-resolve-image --mount-add src=data,dst=/data web")
  await eventually("data has a home", async () => (await drydock(0, "volume ls --cluster")).text.includes("machine0"))
})

afterAll(async () => {
  await world.end()
  rmSync(folder, { recursive: true })
})

describe("drydock swarm backup", () => {
  it("writes an encrypted file that only its owner can read, and prints the passphrase", async () => {
    const { code, text } = await drydock(0, "swarm backup swarm.backup")
    passphrase = /DRYDOCK-BACKUP-\w{40}/.exec(text)?.[0] ?? ""
    expect([code, passphrase !== ""]).toEqual([0, true])
    expect(text).toContain("Backed up 1 node and 1 service to swarm.backup.")
    expect(text).toContain("To save the data in volumes too, use 'drydock backup'.")
    expect(readFileSync(inFolder("swarm.backup"), "latin1")).toMatch(/^age-encryption\.org\/v1\n-> scrypt /)
    expect(statSync(inFolder("swarm.backup")).mode & 0o777).toBe(0o600)
  })

  it("is recorded in the history", async () => {
    expect((await drydock(0, "history")).text).toContain("machine0 made a backup")
  })

  it("writes plain gzip, with a warning, only when asked to", async () => {
    expect((await drydock(0, "swarm backup --no-encrypt plain")).text).toContain("Warning: the file is not encrypted")
    expect(gunzipSync(readFileSync(inFolder("plain"))).toString()).toContain(btoa("correct horse"))
  })

  it("replaces an earlier backup, but no other file", async () => {
    for (const flag of ["--no-encrypt ", "", ""]) expect((await drydock(0, `swarm backup ${flag}again`)).code).toBe(0)
    for (const content of [Buffer.from("my passphrase\n"), gzipSync("the data of a volume")]) {
      writeFileSync(inFolder("other"), content)
      expect(await drydock(0, "swarm backup other")).toEqual(refusal("it exists, and is not a backup"))
      expect(readFileSync(inFolder("other"))).toEqual(content)
    }
  })

  it("leaves no file when it fails", async () => {
    const before = readdirSync(folder)
    expect(await drydock(1, "swarm backup none")).toEqual(refusal("This node is not a swarm manager"))
    expect(await drydock(0, "swarm backup missing/none")).toEqual(refusal("cannot write missing/none"))
    expect(await drydock(0, "swarm backup .")).toEqual(refusal("it is not a regular file"))
    expect(await drydock(0, "swarm backup --passphrase-file - none", "\n")).toEqual(refusal("is empty"))
    expect(readdirSync(folder)).toEqual(before)
  })
})

describe("drydock swarm restore", () => {
  it("says what is wrong with a file or its passphrase", async () => {
    for (const name of ["swarm.backup", "plain"])
      writeFileSync(inFolder(`cut-${name}`), readFileSync(inFolder(name)).subarray(0, -20))
    writeFileSync(inFolder("text"), "services: {}\n")
    expect(await drydock(1, "swarm restore swarm.backup", "guess")).toEqual(refusal("wrong passphrase"))
    expect(await drydock(1, "swarm restore swarm.backup")).toEqual(refusal("is encrypted"))
    expect(await drydock(1, "swarm restore cut-swarm.backup", passphrase)).toEqual(refusal("incomplete or damaged"))
    expect(await drydock(1, "swarm restore cut-plain")).toEqual(refusal("incomplete or damaged"))
    expect(await drydock(1, "swarm restore text")).toEqual(refusal("is not a backup"))
    expect(await drydock(1, "swarm restore none")).toEqual(refusal("cannot read none"))
  })

  it("brings services and secrets back on another host, with a passphrase file that Windows saved", async () => {
    await world.machines[0]?.crash()
    writeFileSync(inFolder("passphrase"), `\ufeff${passphrase}\r\n`, "utf16le")
    const { code, text } = await drydock(1, "swarm restore --passphrase-file passphrase swarm.backup")
    expect([code, text]).toEqual([0, expect.stringContaining("will not find this one at")])
    expect((await drydock(1, "secret ls --format {{.Name}}")).text).toBe("password\n")
    expect(text).toContain("Warning: volumes may have moved since the backup")
    expect((await drydock(1, "node rm --force machine0")).code).toBe(0)
    expect((await drydock(1, "volume default per-node")).code).toBe(0)
    await eventually("web runs there", async () => {
      const tasks = await drydock(1, "service ps web --format {{.Node}}:{{.CurrentState}}")
      return tasks.text.includes("machine1:Running")
    })
  })

  it.each([
    ["0.4.0", 3],
    ["0.5.0", 4],
    ["0.6.0", 5],
    ["0.7.0", 6],
    ["0.8.0", 7],
    ["0.9.0", 8],
    ["0.10.0", 9],
    ["0.11.0", 10],
    ["0.12.0", 11],
    ["0.13.0", 12],
    ["0.14.0", 13],
    ["0.15.0", 14],
  ])(
    "restores the services, the history and the volumes' homes of a five-node cluster of %s",
    async (release, host) => {
      const kept = join(process.cwd(), "test/releases", release)
      const line = `swarm restore --availability pause ${kept}/cluster.backup`
      expect(await drydock(host, line, "drydock test passphrase")).toMatchObject({ code: 0 })
      expect((await drydock(host, "service ls --quiet")).text.trim().split("\n")).toHaveLength(8)
      // Sentences are not stored. This is today's for a replacement that had no node yet.
      const shown = readFileSync(`${kept}/history.json`, "utf8").replaceAll('was replaced"', 'had to be replaced"')
      const { Events }: { Events: Array<object> } = JSON.parse(shown)
      const restored = JSON.parse((await drydock(host, "history --json")).text)
      expect(restored.Events.slice(0, Events.length)).toMatchObject(Events)
      expect((await drydock(host, "volume ls --cluster")).text).toMatch(/shop_db-data +follow +worker1/)
    },
  )

  it("reads the backup that 0.4.0 wrote", async () => {
    const file = join(process.cwd(), "test/releases/0.4.0/swarm.backup")
    const key = readFileSync(`${file}.passphrase`, "utf8")
    // Paused, so that its tasks are not started. Its only node is a manager, which nobody contacts.
    expect((await drydock(2, `swarm restore --availability pause ${file}`, key)).code).toBe(0)
    expect((await drydock(2, "secret ls --format {{.Name}}")).text).toBe("password\n")
    expect((await drydock(2, "history")).text).toContain("web was created")
  })
})

it("a majority that is replaced by mistake saves its state under the unlock key, and a demoted manager saves none", async () => {
  const hosts = new LiveWorld(4)
  onTestFinished(() => hosts.end())
  await hosts.start()
  const machine = (at: number) => hosts.machines[at] ?? expect.unreachable()
  async function run(at: number, line: string, stdin = ""): Promise<string> {
    const { code, text } = await drydockAt(machine(at).host, line, stdin)
    expect(code, text).toBe(0)
    return text.trim()
  }
  const becomesWorker = (at: number) =>
    eventually(`machine${at} is a worker`, () => machine(at).daemon.node.identity?.role === "worker")
  const savedFiles = () =>
    hosts.machines
      .flatMap((host) => readdirSync(join(host.folder, "data")).map((name) => join(host.folder, "data", name)))
      .filter((path) => path.endsWith(".backup"))

  await run(0, "swarm init")
  await run(0, "swarm backup --no-encrypt alone")
  const token = await run(0, "swarm join-token --quiet manager")
  for (const at of [1, 2, 3]) await run(at, `swarm join --token ${token} ${machine(0).address}:2377`)
  await eventually("machine3 is demoted", () => run(0, "node demote machine3"))
  await becomesWorker(3)
  expect(savedFiles()).toEqual([])

  await machine(0).stop()
  rmSync(join(machine(0).folder, "data"), { recursive: true })
  await eventually("the others go on", () => run(1, "swarm update --autolock"))
  await run(1, "secret create newest -", "x")
  const key = await run(2, "swarm unlock-key --quiet")

  // The backup names no other manager that could be asked.
  await machine(0).start()
  await run(0, "swarm restore alone")
  for (const at of [1, 2]) await becomesWorker(at)
  const file = await eventually("the state is saved", () => savedFiles()[0] ?? expect.unreachable())
  expect(await run(0, "secret ls --quiet")).toBe("")

  await run(0, "swarm leave --force")
  expect(await drydockAt(machine(0).host, `swarm restore ${file}`)).toEqual(refusal("is encrypted"))
  await run(0, `swarm restore ${file}`, key)
  expect(await run(0, "secret ls --format {{.Name}}")).toBe("newest")

  // A host that leaves must neither keep the secrets unnoticed nor delete what may be their only copy.
  const keeper = hosts.machines.findIndex((host) => file.startsWith(host.folder))
  expect(await drydockAt(machine(keeper).host, "swarm leave")).toEqual(refusal(file))
  await run(keeper, "swarm leave --force")
  expect(savedFiles()).toContain(file)
})
