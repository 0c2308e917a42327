import { cpSync, lstatSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import * as Result from "effect/Result"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { defaultClusterSpec } from "../../../../core/model/cluster.ts"
import { drydockVersion } from "../../../../core/version.ts"
import type { ControlRequest } from "../../../../nodes/manager/controlapi/request.ts"
import { until } from "../../../support/eventually.ts"
import { reserveNetwork } from "../../../support/ports.ts"
import { LiveMachine } from "../live-world.ts"

/** Stands in every place of a service, a secret and a config that may hold what is nobody else's business. */
const marker = "q7Zk2vXw9Lr4Tn8B"
const encoded = Buffer.from(marker).toString("base64").slice(0, 20)

const folder = mkdtempSync(join(tmpdir(), "drydock-data-"))
const address = `${await reserveNetwork()}.1`
const machine = (name: string): LiveMachine => new LiveMachine(name, address, join(folder, name), {})

const ask = (on: LiveMachine, request: ControlRequest): Promise<unknown> =>
  new Promise((resolve, reject) => {
    on.daemon.node.control.request(request, (answer) =>
      Result.isSuccess(answer) ? resolve(answer.success) : reject(new Error(answer.failure.message)),
    )
  })

/** The data folder of a manager with a service, as a process leaves it that is killed; without sockets. */
const kept = join(folder, "kept")
const copy = (from: string, to: string): void =>
  cpSync(from, to, { recursive: true, filter: (path) => !lstatSync(path).isSocket() })

let copies = 0

const first = machine("first")
let nodeId = ""
const modes = new Map<string, string>()

beforeAll(async () => {
  await first.start()
  nodeId = await new Promise<string>((resolve, reject) => {
    const spec = defaultClusterSpec
    const addresses = { listenAddr: `${address}:2377`, advertiseAddr: address, dataPathPort: 0, subnetSize: 0 }
    const request = { ...addresses, spec, forceNewCluster: false, availability: "active" as const, defaultAddrPool: [] }
    first.daemon.node.init(request, (answer) =>
      Result.isSuccess(answer) ? resolve(answer.success) : reject(new Error(answer.failure.message)),
    )
  })
  for (const kind of ["secret", "config"] as const) {
    await ask(first, { op: `${kind}.create`, spec: { Name: kind, Data: Buffer.from(marker).toString("base64") } })
  }
  const ContainerSpec = {
    Image: "nginx",
    Env: [`PASSWORD=${marker}`],
    Args: ["sh", "-c", `sleep 1d # ${marker}`],
    Labels: { marker },
    PullOptions: { RegistryAuth: encoded },
  }
  const spec = {
    Name: "web",
    Labels: { marker },
    TaskTemplate: { ContainerSpec },
    Mode: { Replicated: { Replicas: 1 } },
  }
  await ask(first, { op: "service.create", spec })
  const isRunning = () =>
    [...(first.daemon.node.manager?.store.all("tasks") ?? [])].some((task) => task.Status.State === "running")
  await until(isRunning)
  const data = join(first.folder, "data")
  copy(data, kept)
  for (const name of [".", ...readdirSync(kept)]) {
    modes.set(name, (lstatSync(join(data, name)).mode & 0o777).toString(8))
  }
  await first.crash()
})

afterAll(() => rmSync(folder, { recursive: true, force: true }))

describe("what the daemon keeps on disk", () => {
  it("is accessible only to its owner: every file, and the folder", () => {
    expect(modes.size).toBeGreaterThan(4)
    for (const [name, mode] of modes) expect([name, mode]).toEqual([name, name === "." ? "700" : "600"])
  })

  it("has no confidential field of a service, a secret or a config in plain text", () => {
    for (const name of readdirSync(kept).filter((one) => one !== "engine.json")) {
      const text = readFileSync(join(kept, name), "latin1")
      expect([name, text.includes(marker), text.includes(encoded)]).toEqual([name, false, false])
    }
    // The engine has to know what it runs, as a real one does, but not who pulled the image, nor what secrets hold.
    expect(readFileSync(join(kept, "engine.json"), "latin1")).not.toContain(encoded)
  })

  const damages: ReadonlyArray<readonly [what: string, damage: (content: Buffer) => string | Buffer]> = [
    ["is empty", () => ""],
    ["ends in the middle", (content) => content.subarray(0, content.length / 2)],
    ["is overwritten", (content) => Buffer.alloc(content.length, 0xa5)],
    ["holds another type", () => "5"],
    ["holds nothing that is needed", () => '{"format":1}'],
    ["is of a newer version", () => '{"format":99}'],
    ["has wrong types inside", (content) => content.toString("latin1").replace(/:(\[|"|\{)/g, ':5,"x":$1')],
  ]

  it.each(damages)(
    "is used whole or not at all when a file %s: the file is named, and stays as it is",
    async (_, damage) => {
      for (const name of readdirSync(kept)) await tryWith(name, damage)
    },
  )

  it("is refused if node.json is missing, instead of starting as a node outside any swarm", async () => {
    const again = machine("without identity")
    const data = join(again.folder, "data")
    copy(kept, data)
    rmSync(join(data, "node.json"))
    await expect(again.start()).rejects.toThrow(/manager\.db has .* node\.json, .* is missing\. Restore node\.json/)
    expect(readdirSync(data)).toContain("manager.db")
  })

  it("gets one warning if it is a copy, which may be older than what the manager acknowledged", async () => {
    const again = machine("copied")
    copy(kept, join(again.folder, "data"))
    const warnings = () => again.lines.filter((line) => line.includes("manager.db is a copy")).length
    for (const _ of ["copied", "used"]) {
      await again.start()
      await again.crash()
      expect(warnings()).toBe(1)
    }
  })

  it("is left alone when a later release uses the folder", async () => {
    const again = machine("later release")
    const data = join(again.folder, "data")
    copy(kept, data)
    writeFileSync(join(data, "version.json"), '{"format":99,"release":"9.1.0"}')
    await expect(again.start()).rejects.toThrow(`written by Drydock 9.1.0. This is Drydock ${drydockVersion}`)
    expect(readFileSync(join(data, "manager.db")).equals(readFileSync(join(kept, "manager.db")))).toBe(true)
  })

  it("is refused with the reason where nothing can be written", async () => {
    const nowhere = new LiveMachine("nowhere", address, join(folder, "nowhere"), { dataDir: "/proc/self" })
    await expect(nowhere.start()).rejects.toThrow("cannot use the data directory /proc/self: ")
  })
})

/** Starts a daemon on a copy of the data folder in which one file is damaged. */
async function tryWith(name: string, damage: (content: Buffer) => string | Buffer): Promise<void> {
  const again = machine(`again ${++copies}`)
  const data = join(again.folder, "data")
  copy(kept, data)
  const path = join(data, name)
  const damaged = Buffer.from(damage(readFileSync(path)))
  writeFileSync(path, damaged)
  try {
    await again.start().catch((error: unknown) => again.failures.push(error))
    const [refusal] = again.failures
    if (refusal === undefined) {
      const services = () => [...(again.daemon.node.manager?.store.all("services") ?? [])]
      await until(() => services().length === 1).catch(() => {
        throw new Error(`${name}: the manager has lost its service, and says nothing`)
      })
      expect(again.daemon.node.identity?.nodeId).toBe(nodeId)
    } else {
      // The database and its log are one to whoever reads the message.
      expect(String(refusal)).toContain(path.replace(/-wal$/, ""))
      // sqlite makes a database of a file that has no content to speak of.
      const stays = damaged.length <= 1 || name.endsWith("-wal") || readFileSync(path).equals(damaged)
      expect([name, String(refusal), stays]).toEqual([name, String(refusal), true])
    }
  } finally {
    await again.crash()
  }
}
