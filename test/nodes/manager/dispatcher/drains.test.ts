import { beforeEach, expect, test } from "vitest"
import type { Dispatch } from "../../../../nodes/manager/dispatcher/session.ts"
import type { Peer } from "../../../../nodes/protocol/peer.ts"
import { admitted } from "../../admitted.ts"
import { addTask, Bench, desire, of, register as registration, worker } from "./bench.ts"

const other: Peer = { id: "w2", role: "worker" }
let bench: Bench
let session: string
let others: string
/** The number of the message that says to the other node that the task is to end. */
let last: number

/** These nodes confirm what they are sent, and what they are sent then. */
function deliver(sent: ReadonlyArray<Dispatch>, to: ReadonlyArray<Peer>): void {
  for (const { to: id, message } of sent) {
    const node = to.find((one) => one.id === id)
    if (node === undefined || message.type !== "assignments") continue
    const { sequence } = message
    deliver(bench.say({ type: "assigned", session: message.session, sequence }, node), to)
  }
}

function register(node: Peer, attempt: string): string {
  bench.say(registration(attempt), node)
  const sent = bench.cycle()
  deliver(sent, [worker, other])
  return of("session", sent).session
}

/** Two nodes are on a network, and the task of one is to end. */
beforeEach(() => {
  bench = new Bench()
  const Attachments = [{ NetworkID: "n", Addresses: ["10.0.1.1/24"] }]
  bench.cycle((tx) => {
    const node = tx.get("nodes", "w1")
    if (node) tx.update("nodes", { ...node, Attachments })
    tx.create("nodes", { ...admitted("w2", "worker"), Attachments })
    addTask(tx, "t1", "running", { NetworksAttachments: [{ NetworkID: "n", Addresses: ["10.0.1.7/24"] }] })
  })
  session = register(worker, "a1")
  others = register(other, "b1")
  const sent = bench.cycle((tx) => desire(tx, "t1", "shutdown"))
  deliver(sent, [worker])
  last = of(
    "assignments",
    sent.filter(({ to }) => to === "w2"),
  ).sequence
})

const ask = () => bench.say({ type: "draining", session, tasks: ["t1"] })
const drained = { to: "w1", message: { type: "drained", session: expect.any(String), tasks: ["t1"] } }

test("a task is drained once every node on its networks has applied its withdrawal", () => {
  expect(ask()).toEqual([])
  // It has the message, and its host still does what it was told before.
  const confirm = (applied: number) => bench.say({ type: "assigned", session: others, sequence: last, applied }, other)
  expect(confirm(last - 1)).toEqual([])
  expect(confirm(last)).toEqual([drained])
  expect(ask()).toEqual([drained])
})

test("a drain does not wait for a node that is down", () => {
  expect(ask()).toEqual([])
  const sent: Array<ReturnType<Bench["pass"]>[number]> = []
  for (let i = 0; i < 30; i++) {
    bench.say({ type: "heartbeat", session })
    sent.push(...bench.pass(1_000))
  }
  expect(of("drained", sent).tasks).toEqual(["t1"])
})

test("a drain waits for a node that registers again until it has applied its full assignments", () => {
  ask()
  bench.say(registration("b2"), other)
  const next = of("session", bench.cycle()).session
  const confirm = (applied: number) => bench.say({ type: "assigned", session: next, sequence: 1, applied }, other)
  expect(confirm(0)).toEqual([])
  expect(confirm(1)).toEqual([drained])
})
