import { execFileSync, spawn, spawnSync } from "node:child_process"
import { once } from "node:events"
import { readdirSync, readlinkSync } from "node:fs"
import * as Effect from "effect/Effect"
import { describe, expect, it, onTestFinished, vi } from "vitest"
import { applyRules, unlessExited } from "../../../../nodes/network/driver/commands.ts"
import { readOrEmpty } from "../../../../nodes/network/driver/connection-limits.ts"
import { applyInSession, endSession, isSuccess } from "../../../../nodes/network/host/nft-sessions.ts"
import { eventually } from "../../../support/eventually.ts"
import { hasRequirement } from "../../../support/requirement.ts"
import { modelDriver } from "../driver/model-driver.ts"
import { recordsOf } from "./host-world.ts"
import { ModelKernel } from "./model-kernel.ts"

const canUseNft = spawnSync("unshare", ["--net", "nft", "list tables"]).status === 0

/** A process in a network namespace of its own. */
async function container() {
  const child = spawn("unshare", ["--net", "sh", "-c", "echo; exec cat"])
  await once(child.stdout, "data")
  const pid = child.pid ?? expect.unreachable()
  const namespace = readlinkSync(`/proc/${pid}/ns/net`)
  onTestFinished(() => {
    child.kill()
    endSession(pid)
  })
  const isSession = (other: string): boolean =>
    readOrEmpty(`/proc/${other}/cmdline`) === "nft\0-i\0" &&
    spawnSync("readlink", [`/proc/${other}/ns/net`], { encoding: "utf8" }).stdout.trim() === namespace
  return {
    child,
    pid,
    apply: (rules: string) => Effect.runPromise(applyRules(rules, pid)),
    nft: (command: string) => execFileSync("nsenter", ["-n", "-t", `${pid}`, "nft", command], { encoding: "utf8" }),
    sessions: () => readdirSync("/proc").filter((name) => /^\d+$/.test(name) && isSession(name)),
  }
}

const table = (name: string): string =>
  `table ip ${name} {}\ndelete table ip ${name}\ntable ip ${name} {\nchain first {\naccept\n}\n}`

const unparsed = {
  "0.9.8 and 1.0.6": "Error: syntax error, unexpected newline, expecting string\n",
  "1.1.7": "Error: syntax error, unexpected newline\nexpected any of: <string>, last\n",
}

it.each(Object.entries(unparsed))("the output of nft %s shows whether a transaction has failed", (_, ofMarker) => {
  const refusal = "Error: Could not process rule: No such file or directory\ndelete table ip z\n                ^\n"
  expect(isSuccess(`\n                  ^\n${ofMarker}`)).toBe(true)
  expect(isSuccess(`${refusal}${ofMarker}`)).toBe(false)
  expect(isSuccess(`${ofMarker}typo\n    ^\n${ofMarker}`)).toBe(false)
})

describe.runIf(hasRequirement("root and nft", canUseNft))("the rules of a network namespace", () => {
  it("are changed by one process, however many changes come at once", async () => {
    const [own, other] = [await container(), await container()]
    const names = Array.from({ length: 20 }, (_, index) => `t${index}`)
    const results = await Promise.all(names.map((name) => applyInSession(table(name), own.pid)))
    expect(results).not.toContain(false)
    expect(own.nft("list tables")).toBe(names.map((name) => `table ip ${name}\n`).join(""))
    expect(own.sessions()).toHaveLength(1)
    expect(other.nft("list tables")).toBe("")
  })

  it.each([
    ["the kernel refuses", "delete table ip unknown", "No such file"],
    ["has a syntax error", "no such command", "syntax error"],
  ])("stay as they are if a part of a change %s, and the next change succeeds", async (_, part, message) => {
    const { pid, apply, nft } = await container()
    await expect(apply(`${table("refused")}\n${part}`)).rejects.toThrow(message)
    expect(await applyInSession(table("next"), pid)).toBe(true)
    expect(nft("list tables")).toBe("table ip next\n")
  })

  it("are restored after another program has removed them", async () => {
    const { pid, apply, nft } = await container()
    await apply(table("own"))
    nft("flush ruleset")
    expect(await applyInSession("add chain ip own second", pid)).toBe(false)
    expect(await applyInSession(table("own"), pid)).toBe(true)
    expect(nft("list chain ip own first")).toContain("accept")
  })

  it.each([
    ["a comment", "# why"],
    ["a tab", "\ttable ip own {}"],
    ["a megabyte of text", " ".repeat(1024 ** 2)],
  ])("take a change with %s in whole", async (_, part) => {
    const { apply, nft } = await container()
    await apply(`${part}\n${table("own")}`)
    expect(nft("list chain ip own first")).toContain("accept")
  })

  it("take a change whose session is killed", async () => {
    const { apply, nft, sessions } = await container()
    await apply(table("before"))
    const session = Number(sessions()[0])
    process.kill(session, "SIGSTOP")
    const applied = apply(table("after"))
    await new Promise(setImmediate)
    process.kill(session, "SIGKILL")
    await applied
    expect(nft("list tables")).toContain("after")
  })

  it("follow a virtual IP through one process, which exits when the container stops", async () => {
    const { pid, nft, sessions } = await container()
    // The session's own timeout never comes.
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] })
    onTestFinished(() => void vi.useRealTimers())
    const driver = await modelDriver(new ModelKernel())
    const networkId = "front0000000"
    const place = async (host: number): Promise<void> => {
      const front = { nodes: [{ nodeId: "own", host: 2 }], tasks: [{ nodeId: "own", host }] }
      const records = recordsOf({ front, vault: undefined, ingress: undefined, ports: [], dataPathAddr: "127.0.0.1" })
      const put = records.map((record) => (record.kind === "service" ? { ...record, virtualIp: "10.0.1.100" } : record))
      driver.apply({ leave: [], drop: [], put }, true)
      await Effect.runPromise(driver.applied)
    }
    await place(10)
    const attached = { id: "client", pid, taskId: "client", networkIds: [networkId], addresses: [] }
    await Effect.runPromise(driver.started({ ...attached, nameServers: [], clusterServers: [] }))
    const first = sessions()
    expect(first).toHaveLength(1)

    for (const host of [11, 12]) {
      await place(host)
      expect(nft("list chain ip drydock to-10-0-1-100")).toContain(`{ 0 : 10.0.1.${host} }`)
    }
    expect(sessions()).toEqual(first)
    driver.stopped("client")
    vi.useRealTimers()
    await eventually("it has exited", () => expect(sessions()).toEqual([]))
  })

  it("are not missed in a container that has exited", async () => {
    const { child, pid, apply } = await container()
    await apply(table("own"))
    child.kill()
    await once(child, "exit")
    await Effect.runPromise(Effect.catch(applyRules(table("late"), pid), unlessExited))
  })

  it("need no session after half a minute without a change", async () => {
    const { apply, sessions } = await container()
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] })
    onTestFinished(() => void vi.useRealTimers())
    for (const name of ["first", "second"]) {
      await apply(table(name))
      vi.advanceTimersByTime(29_000)
    }
    expect(sessions()).toHaveLength(1)
    vi.advanceTimersByTime(1_000)
    vi.useRealTimers()
    await eventually("it has exited", () => expect(sessions()).toEqual([]))
  })

  it("get a new session before its history grows large", async () => {
    const { pid, apply, sessions } = await container()
    await apply(table("own"))
    const [first] = sessions()
    for (let count = 0; count < 40; count++) expect(await applyInSession(table("own").padEnd(8_000), pid)).toBe(true)
    await eventually("the first has exited", () => expect(sessions()).not.toContain(first))
  })
})
