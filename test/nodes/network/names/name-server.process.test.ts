import { EventEmitter, once } from "node:events"
import { connect } from "node:net"
import { expect, test } from "vitest"
import { type Answer, responseCode } from "../../../../nodes/network/names/message.ts"
import { type Answerer, serveNames } from "../../../../nodes/network/names/name-server.ts"
import { askByTcp, askByUdp, openSockets, question } from "./questions.ts"

const addresses = (count: number): Answer => ({
  code: responseCode.ok,
  records: Array.from({ length: count }, (_, i) => ({ type: "A", data: `10.0.${i >> 8}.${i & 255}` })),
})

/** "tasks.300" has as many addresses; "slow" has an answer once that is told. */
const answers =
  (slow?: Promise<unknown>): Answerer =>
  async ({ query }) => {
    if (query.name === "broken") throw new Error("no answer")
    if (query.name === "slow") await slow
    return addresses(Number(/^tasks\.(\d+)$/.exec(query.name)?.[1] ?? 1))
  }

test("the addresses of hundreds of tasks do not fit into a datagram, which says so, and come by TCP", async () => {
  await using sockets = await openSockets()
  serveNames(sockets, answers())
  const [short] = await askByUdp(sockets.port, question("tasks.300"))
  expect(short?.flag_tc).toBe(true)
  expect(short?.answers?.length).toBeGreaterThan(20)
  const [whole] = await askByTcp(sockets.port, question("tasks.300"))
  expect({ truncated: whole?.flag_tc, count: whole?.answers?.length }).toEqual({ truncated: false, count: 300 })
})

test("several questions of one connection are answered, also when it is half closed at once", async () => {
  await using sockets = await openSockets()
  serveNames(sockets, answers())
  const found = await askByTcp(sockets.port, question("a", "A", 1), question("tasks.2", "A", 2), question("b", "A", 3))
  expect(found.map(({ id }) => id).sort()).toEqual([1, 2, 3])
})

test("a failure gets SERVFAIL, and a malformed query FORMERR", async () => {
  await using sockets = await openSockets()
  serveNames(sockets, answers())
  const codes = async (message: Buffer) => (await askByUdp(sockets.port, message))[0]
  expect(await codes(question("broken"))).toMatchObject({ rcode: "SERVFAIL" })
  expect(await codes(question("web").subarray(0, 14))).toMatchObject({ rcode: "FORMERR" })
})

test("a client may have a thousand open queries, which block no other client", async () => {
  await using sockets = await openSockets()
  const [allOpen, answered] = [new EventEmitter(), new EventEmitter()]
  let open = 0
  const slow = once(answered, "now")
  serveNames(sockets, async (asked) => {
    if (asked.query.name === "slow" && ++open === 1_024) allOpen.emit("now")
    return answers(slow)(asked)
  })
  const full = once(allOpen, "now")
  const asked = askByTcp(sockets.port, ...Array.from({ length: 1_024 }, (_, i) => question("slow", "A", i)))
  await full
  expect(await askByUdp(sockets.port, question("web"))).toMatchObject([{ rcode: "REFUSED" }])
  expect(await askByUdp({ port: sockets.port, from: "127.0.0.2" }, question("web"))).toMatchObject([
    { rcode: "NOERROR" },
  ])
  answered.emit("now")
  expect(await asked).toHaveLength(1_024)
  expect(await askByUdp(sockets.port, question("web"))).toMatchObject([{ rcode: "NOERROR" }])
})

test("a client is limited to 64 TCP connections", async () => {
  await using sockets = await openSockets()
  serveNames(sockets, answers())
  const opened = Array.from({ length: 64 }, () => connect(sockets.port, "127.0.0.1"))
  await Promise.all(opened.map((socket) => once(socket, "connect")))
  expect(await askByTcp(sockets.port, question("web")).catch(() => [])).toEqual([])
  for (const socket of opened) socket.destroy()
  await Promise.all(opened.map((socket) => once(socket, "close")))
  // Until the server has noticed.
  while ((await askByTcp(sockets.port, question("web")).catch(() => [])).length === 0);
})
