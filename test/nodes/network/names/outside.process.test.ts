import { EventEmitter, once } from "node:events"
import dns from "dns-packet"
import { afterEach, beforeEach, expect, test, vi } from "vitest"
import { responseCode } from "../../../../nodes/network/names/message.ts"
import { type Answerer, serveNames } from "../../../../nodes/network/names/name-server.ts"
import { OutsideServers } from "../../../../nodes/network/names/outside.ts"
import { reservePorts } from "../../../support/ports.ts"
import { type OpenSockets, openSockets, question } from "./questions.ts"

/** What a name server does: answers with its own address, says that there is no such name, fails, refuses, or keeps silent. */
type Habit = "answers" | "noSuchName" | "serverFailure" | "refused" | "silent"

const open: Array<OpenSockets> = []
// Time passes when a test says so, however long this machine takes for a question.
beforeEach(() => void vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] }))
afterEach(async () => {
  vi.useRealTimers()
  for (const sockets of open.splice(0)) await sockets[Symbol.asyncDispose]()
})

const noSuchName = (name: string, id: number): Buffer =>
  dns.encode({ type: "response", id, flags: 3, questions: [{ name, type: "A" }] })

/** Name servers at 127.0.0.1, 127.0.0.2 and so on, with one port. Their habits may change. */
async function world(...habits: Array<Habit>) {
  const asked: Array<string> = []
  const heard = new EventEmitter()
  const places = habits.map((_, i) => `127.0.0.${i + 1}`)
  const serve =
    (i: number, host: string): Answerer =>
    async ({ query, isStream }) => {
      asked.push(`${host}${isStream ? " by TCP" : ""}`)
      heard.emit(host)
      const habit = habits[i] ?? "silent"
      if (habit === "silent") return new Promise(() => undefined)
      if (habit === "noSuchName") return noSuchName(query.name, query.id)
      if (habit === "answers") return { code: responseCode.ok, records: [{ type: "A", data: host }] }
      return { code: responseCode[habit], records: [] }
    }
  const port = await reservePorts()
  for (const [i, host] of places.entries()) {
    const sockets = await openSockets(port, host)
    open.push(sockets)
    serveNames(sockets, serve(i, host))
  }
  const servers = new OutsideServers({ port })
  /** Who answered, or what. */
  const ask = async (isStream = false, chosen = places): Promise<string | undefined> => {
    const reply = await servers.ask(chosen, { message: question("example.com", "A", 4711), isStream })
    if (reply === undefined) return undefined
    const answer = dns.decode(reply)
    expect(answer.id).toBe(4711)
    const [first] = answer.answers ?? []
    return first && "data" in first ? String(first.data) : "rcode" in answer ? String(answer.rcode) : ""
  }
  /** Time passes once a server has been asked. */
  const silence = async (host: string, time_ms: number): Promise<void> => {
    await once(heard, host)
    vi.advanceTimersByTime(time_ms)
  }
  return { asked, ask, habits, places, silence }
}

test("servers are asked in their order, the next one when one fails, refuses or does not listen", async () => {
  const { ask, asked, places } = await world("serverFailure", "refused", "answers")
  expect(await ask()).toBe("127.0.0.3")
  expect(asked).toEqual(places)
  for (const nobody of ["127.0.0.9", "fe80::1%no-such-link"])
    expect(await ask(false, [nobody, "127.0.0.3"])).toBe("127.0.0.3")
})

test("NXDOMAIN counts as an answer, and silence does not", async () => {
  const { ask, asked, habits } = await world("noSuchName", "answers")
  expect(await ask()).toBe("NXDOMAIN")
  expect(asked).toEqual(["127.0.0.1"])
  habits.fill("serverFailure")
  expect(await ask()).toBeUndefined()
})

test("a first server that is dead holds up one question for a second, and no other one", async () => {
  const { ask, asked, silence } = await world("silent", "answers")
  const first = ask()
  await silence("127.0.0.1", 1_000)
  expect(await first).toBe("127.0.0.2")
  for (let i = 0; i < 5; i++) expect(await ask()).toBe("127.0.0.2")
  // Once its first question has timed out, it is not even asked.
  vi.advanceTimersByTime(2_500)
  await ask()
  asked.length = 0
  for (let i = 0; i < 5; i++) expect(await ask()).toBe("127.0.0.2")
  expect(asked).not.toContain("127.0.0.1")
})

test("a first server that is back comes first again", async () => {
  const { ask, asked, habits, silence } = await world("silent", "answers")
  const first = ask()
  await silence("127.0.0.1", 1_000)
  await first
  habits[0] = "answers"
  vi.advanceTimersByTime(5_000)
  // Both are asked now, and either may be faster.
  while ((await ask()) !== "127.0.0.1");
  asked.length = 0
  expect(await ask()).toBe("127.0.0.1")
  expect(asked).toEqual(["127.0.0.1"])
})

test("when all are silent, there is no answer before the engine stops waiting, and the first that is back gives one", async () => {
  const { ask, habits, silence } = await world("silent", "silent")
  const begun = performance.now()
  const none = ask()
  await silence("127.0.0.1", 1_000)
  await silence("127.0.0.2", 2_500)
  expect(await none).toBeUndefined()
  expect(performance.now() - begun).toBeLessThan(4_000)
  habits[1] = "answers"
  const back = ask()
  await silence("127.0.0.1", 1_000)
  expect(await back).toBe("127.0.0.2")
})

test("a question that was lost is asked again", async () => {
  const { ask, habits, silence } = await world("silent")
  const answered = ask()
  await silence("127.0.0.1", 0)
  habits[0] = "answers"
  vi.advanceTimersByTime(1_000)
  expect(await answered).toBe("127.0.0.1")
})

test("a TCP query is forwarded over TCP", async () => {
  const { ask, asked } = await world("serverFailure", "answers")
  expect(await ask(true)).toBe("127.0.0.2")
  expect(asked).toEqual(["127.0.0.1 by TCP", "127.0.0.2 by TCP"])
})

/** A private server, which holds back its answers for these names, before a public one that denies every name. */
async function office(first: string, slowNames: RegExp) {
  const port = await reservePorts()
  const [company, outside] = [await openSockets(port, first), await openSockets(port, "127.0.0.2")]
  open.push(company, outside)
  const events = new EventEmitter()
  const leaked: Array<string> = []
  serveNames(outside, async ({ query }) => {
    leaked.push(query.name)
    events.emit("denied")
    return noSuchName(query.name, query.id)
  })
  serveNames(company, async ({ query }) => {
    events.emit(query.name)
    if (slowNames.test(query.name)) await once(events, "release")
    return { code: responseCode.ok, records: [{ type: "A", data: "192.0.2.1" }] }
  })
  const servers = new OutsideServers({ port })
  const send = (name: string, list: ReadonlyArray<string>) =>
    servers.ask(list, { message: question(name, "A", 1), isStream: false })
  async function ask(name: string): Promise<string> {
    const reply = await send(name, [first, "127.0.0.2"])
    if (reply === undefined) return "no answer"
    return dns.decode(reply).answers?.length ? "found" : "denied"
  }
  /** Returns once the replies that are on their way have arrived. */
  const arrive = () => send("arrived", ["127.0.0.2"]).then(() => leaked.pop())
  /** Lets one turn of the private server pass, with its probe. */
  async function passTurn(): Promise<void> {
    const probed = once(events, "localhost")
    vi.advanceTimersByTime(500)
    await probed
    await arrive()
    vi.advanceTimersByTime(500)
  }
  return { ask, arrive, passTurn, events, leaked }
}

test.each(["127.0.0.1", "127.0.0.53"])("%s keeps its rank while it is slow for one name", async (first) => {
  const { ask, passTurn, events, leaked } = await office(first, /slow/)
  const slow = ask("slow.corp")
  for (let i = 0; i < 2; i++) {
    await passTurn()
    expect(await ask("db.corp")).toBe("found")
  }
  events.emit("release")
  expect([await slow, leaked]).toEqual(["found", []])
})

test.each([
  ["127.0.0.1", "denied"],
  ["127.0.0.53", "no answer"],
])("a name that %s never answers ends at the deadline as: %s", async (first, expected) => {
  const { ask, arrive, passTurn } = await office(first, /slow/)
  const slow = ask("slow.corp")
  for (let i = 0; i < 3; i++) await passTurn()
  for (let i = 0; i < 2; i++) await arrive()
  vi.advanceTimersByTime(500)
  expect([await slow, await ask("db.corp")]).toEqual([expected, "found"])
})

test.each([
  ["answers in the end is waited for", true, "found"],
  ["stays silent is passed over", false, "denied"],
])("a server that is slow for every name and %s", async (_, answers, expected) => {
  const { ask, arrive, passTurn, events } = await office("127.0.0.1", /./)
  const first = ask("db.corp")
  await passTurn()
  const second = ask("mail.corp")
  await once(events, "mail.corp")
  for (let i = 0; i < 2; i++) await arrive()
  if (answers) events.emit("release")
  else vi.advanceTimersByTime(2_500)
  expect([await first, await second]).toEqual([expected, expected])
  if (!answers) expect(await ask("www.example")).toBe("denied")
})

test("a server that answers only its own zone keeps its rank once it has known a name", async () => {
  const { ask, arrive, events, leaked } = await office("127.0.0.1", /^(?!.*corp)/)
  expect(await ask("db.corp")).toBe("found")
  void ask("www.example")
  const probed = once(events, "db.corp")
  vi.advanceTimersByTime(500)
  await probed
  for (let i = 0; i < 2; i++) await arrive()
  vi.advanceTimersByTime(3_000)
  expect(await ask("mail.corp")).toBe("found")
  expect(leaked).not.toContain("mail.corp")
})

test("a server that counts as dead gets the names that the others deny, and is back once it knows one", async () => {
  const { ask, arrive, passTurn, events } = await office("127.0.0.1", /^(?!.*corp)/)
  const first = ask("www.example")
  await passTurn()
  for (let i = 0; i < 2; i++) await arrive()
  vi.advanceTimersByTime(2_500)
  await first
  await Promise.all([once(events, "db.corp"), ask("db.corp")])
  await arrive()
  expect(await ask("db.corp")).toBe("found")
})
