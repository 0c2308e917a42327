import crypto from "node:crypto"
import http from "node:http"
import os from "node:os"
import { describe, expect, it } from "vitest"
import type { ElectionStep } from "../../../../sim/chaos/index.ts"
import { fixedLeader, play } from "./support.ts"

const hour_ms = 3_600_000
const hrtime_ms = (): number => Number(process.hrtime.bigint() / 1_000_000n)

/** What `read` returns at each start of n2, and 50 ms later. */
async function readings<A>(read: () => A, ...steps: Array<ElectionStep>): Promise<Array<A>> {
  const seen: Array<A> = []
  const main = ({ id }: { id: string }) => {
    if (id !== "n2") return
    seen.push(read())
    setTimeout(() => seen.push(read()), 50)
  }
  await play(fixedLeader(main), ...steps)
  return seen
}

describe("hrtime and os.uptime", () => {
  it("count from the boot of the host, which differs from host to host", async () => {
    const seen: Array<[number, number]> = []
    await play(fixedLeader(() => seen.push([hrtime_ms(), os.uptime()])))

    expect(seen[0]?.[0]).not.toBe(seen[1]?.[0])
    for (const [hrtime, uptime] of seen) {
      expect(hrtime).toBeGreaterThanOrEqual(hour_ms)
      expect(uptime).toBe(hrtime / 1_000)
    }
  })

  it("go on after a crash of the process, and ignore a step of the wall clock", async () => {
    const [first = 0, ...later] = await readings(
      hrtime_ms,
      { at_ms: 10, do: "clock", host: "n2", step_ms: 5_000, for_ms: 500 },
      { at_ms: 100, do: "crash", host: "n2", for_ms: 200 },
    )
    expect(later.slice(0, 3).map((at) => at - first)).toEqual([50, 300, 350])
  })

  it("start again after a power cut", async () => {
    const [before = 0, , after = 0] = await readings(hrtime_ms, { at_ms: 100, do: "vanish", host: "n2", for_ms: 200 })
    expect([before >= hour_ms, after]).toEqual([true, 20_000])
  })
})

it("performance.timeOrigin is the wall clock at the start, also after a step", async () => {
  const step: ElectionStep = { at_ms: 10, do: "clock", host: "n2", step_ms: 5_000, for_ms: 500 }
  const lags = await readings(() => Date.now() - performance.timeOrigin - performance.now(), step)
  expect(lags.slice(0, 2)).toEqual([0, 5_000])
})

const inUtc = new Intl.DateTimeFormat("en", { second: "numeric", fractionalSecondDigits: 3, timeZone: "UTC" })

it.each<[string, () => number]>([
  ["Intl's format", () => Number(inUtc.format()) * 1_000],
  ["Intl's formatToParts", () => Number(inUtc.formatToParts().at(-1)?.value)],
  ["performance.mark", () => performance.mark("now").startTime],
  ["performance.measure", () => performance.measure("so far").duration],
  ["performance.measure with null", () => performance.measure("so far", null as never).duration],
  ["eventLoopUtilization", () => performance.eventLoopUtilization().idle],
])("%s shows virtual time", async (_, read) => {
  const [first = 0, second = 0] = await readings(read)
  expect(Math.round(second - first)).toBe(50)
})

it("code takes no CPU time", async () => {
  expect((await readings(() => process.cpuUsage()))[1]).toEqual({ user: 0, system: 0 })
})

it.each<[string, () => unknown]>([
  ["crypto.generateKeyPairSync()", () => crypto.generateKeyPairSync("ed25519")],
  ["crypto.generatePrimeSync()", () => crypto.generatePrimeSync(16)],
  ["ECDH.generateKeys()", () => crypto.createECDH("prime256v1").generateKeys()],
  ["crypto.randomFill()", () => crypto.randomFillSync(Buffer.alloc(4))],
  ["Atomics.wait()", () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 1)],
  ["timeStamp", () => new Event("tick").timeStamp],
])("%s is refused by name", async (name, call) => {
  await expect(readings(call)).rejects.toThrow(name)
})

describe("fetch", () => {
  type Failed = { readonly cause: { readonly code?: string; readonly message: string } }

  /** What `ask` gives in n1, while each node serves with `serve`. */
  async function outcomeOf(ask: () => Promise<unknown>, serve: http.RequestListener, ...steps: Array<ElectionStep>) {
    let outcome: unknown
    const main = ({ id }: { id: string }) => {
      http.createServer(serve).listen(7000)
      if (id !== "n1") return
      setTimeout(async () => {
        const asked = performance.now()
        const failure = ({ cause }: Failed) => [
          cause.code ?? cause.message,
          Math.round((performance.now() - asked) / 1_000),
        ]
        const result = await ask().catch(failure)
        outcome ??= result
      }, 100)
    }
    await play({ ...fixedLeader(main), timeout_ms: 5_000 }, ...steps)
    return outcome
  }
  const keepsGoing: ElectionStep = { at_ms: 15_000, do: "freeze", host: "n2", for_ms: 0 }

  it("gives up connecting to a host without power after ten seconds", async () => {
    const step: ElectionStep = { at_ms: 10, do: "vanish", host: "n2", for_ms: 20_000 }
    expect(
      await outcomeOf(
        () => fetch("http://n2:7000/"),
        () => {},
        step,
      ),
    ).toEqual(["UND_ERR_CONNECT_TIMEOUT", 10])
  })

  it("waits for a slow answer for longer than that", async () => {
    const slowly: http.RequestListener = (_, response) => void setTimeout(() => response.end("late"), 12_000)
    expect(await outcomeOf(async () => (await fetch("http://n2:7000/")).text(), slowly, keepsGoing)).toBe("late")
  })

  it("reports a connection that the server closes, and a blocked port, as Node does", async () => {
    expect(
      await outcomeOf(
        () => fetch("http://n2:7000/"),
        ({ socket }) => socket.end(),
        keepsGoing,
      ),
    ).toEqual(["UND_ERR_SOCKET", 0])
    expect(
      await outcomeOf(
        () => fetch("http://n2:6000/"),
        () => {},
        keepsGoing,
      ),
    ).toEqual(["bad port", 0])
  })

  it("sends the body of a DELETE", async () => {
    const echo: http.RequestListener = (request, response) => void request.pipe(response)
    const ask = async () => (await fetch("http://n2:7000/", { method: "DELETE", body: "lease" })).text()
    expect(await outcomeOf(ask, echo, keepsGoing)).toBe("lease")
  })

  it.each([
    ["n1", "Bearer x"],
    ["n2", ""],
  ])("in a redirect from n1 to %s, sends the authorization %j", async (host, sent) => {
    const serve: http.RequestListener = ({ url, headers }, response) => {
      if (url === "/") response.writeHead(307, { location: `http://${host}:7000/moved` })
      response.end(headers.authorization)
    }
    const ask = async () => (await fetch("http://n1:7000/", { headers: { authorization: "Bearer x" } })).text()
    expect(await outcomeOf(ask, serve, keepsGoing)).toBe(sent)
  })
})
