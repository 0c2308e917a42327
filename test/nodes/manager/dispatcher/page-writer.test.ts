import fc from "fast-check"
import { expect, test } from "vitest"
import { sizeOf } from "../../../../core/store/size.ts"
import type { Transaction } from "../../../../core/store/transaction.ts"
import { PageReader } from "../../../../nodes/agent/page-reader.ts"
import { PageWriter } from "../../../../nodes/manager/dispatcher/page-writer.ts"
import type { Dispatch } from "../../../../nodes/manager/dispatcher/session.ts"
import type { Assignment, AssignmentMessage } from "../../../../nodes/protocol/dispatcher.ts"
import { refusalOf } from "../../../../nodes/transport/codec/refusal.ts"
import { addTask, Bench, desire, of, register } from "./bench.ts"

const secret_bytes = 680_000
const ids = Array.from({ length: 120 }, (_, at) => `t${at}`)
const addAll = (tx: Transaction) => {
  for (const id of ids) addTask(tx, id)
}

/** A leader whose tasks have the largest secret, and a node that confirms what it gets. */
function start(before: (tx: Transaction) => void) {
  const bench = new Bench()
  bench.cycle((tx) => {
    const secret = tx.get("secrets", "x") ?? expect.unreachable()
    tx.update("secrets", { ...secret, Spec: { Name: "x", Data: "A".repeat(secret_bytes) } })
    before(tx)
  })
  bench.say(register("a"))
  const first = bench.cycle()
  const { session } = of("session", first)
  const reader = new PageReader()
  const seen = { sent: [] as Array<AssignmentMessage>, whole: [] as Array<AssignmentMessage> }
  const receive = (dispatches: ReadonlyArray<Dispatch>): void => {
    for (const { message } of dispatches) {
      if (message.type !== "assignments") continue
      expect(refusalOf({ kind: "dispatch", message })).toBeUndefined()
      seen.sent.push(message)
      const whole = reader.read(message)
      if (whole) seen.whole.push(whole)
      receive(bench.say({ type: "assigned", session, sequence: seen.whole.length, pages: reader.count }))
    }
  }
  receive(first)
  const change = (mutation: (tx: Transaction) => void) => {
    receive(bench.cycle(mutation))
    bench.say({ type: "heartbeat", session })
    bench.cycle()
  }
  return { change, ...seen }
}

const assigned = (messages: ReadonlyArray<AssignmentMessage>) =>
  messages.flatMap(({ assign }) => assign.map(({ task }) => task.ID))

test("a node gets a secret once for all its replicas, also for later ones", () => {
  const { change, sent, whole } = start(addAll)
  change((tx) => addTask(tx, "later"))
  expect(assigned(whole)).toHaveLength(121)
  expect(whole.at(-1)?.assign[0]?.secrets?.[0]?.spec.Data).toHaveLength(secret_bytes)
  expect(sizeOf(sent)).toBeLessThan(1.2 * secret_bytes)
})

test("a node forgets a secret with the last task that needs it", () => {
  const { change, sent } = start((tx) => addTask(tx, "a"))
  change((tx) => desire(tx, "a", "shutdown"))
  expect(sent.at(-1)?.page?.items).toContainEqual({ type: "forget", number: 1 })
})

test("pages give the messages from which they were made, however often each arrives", () => {
  const configs = [10, 600, 700_000, 700_000, 1_300_000].map((length, at) => ({
    id: `c${at}`,
    spec: { Name: `c${at}`, Data: "A".repeat(length) },
  }))
  const names = ["n".repeat(1_000_000)]
  const change = fc.tuple(fc.constantFrom("a", "b", "c"), fc.option(fc.subarray(configs)))
  const changes = fc.tuple(fc.uniqueArray(change, { selector: ([id]) => id }), fc.constantFrom(0, 1, 80))
  fc.assert(
    fc.property(fc.array(changes), (all) => {
      const [writer, reader] = [new PageWriter(), new PageReader()]
      for (const [sequence, [tasks, records]] of all.entries()) {
        const message: AssignmentMessage = {
          type: "assignments",
          session: "s",
          sequence,
          complete: sequence === 0,
          assign: tasks.flatMap(([ID, configs]) =>
            configs ? ({ task: { ID }, spec: {}, configs } as unknown as Assignment) : [],
          ),
          remove: tasks.flatMap(([id, configs]) => (configs ? [] : id)),
          networks: {
            leave: [],
            drop: [],
            put: Array(records).fill({ kind: "service", networkId: "n", serviceId: "s", names }),
          },
        }
        const pages = writer.pagesOf(message)
        const repeated = [...pages.slice(0, -1), ...pages]
        expect(repeated.flatMap((page) => reader.read(page) ?? [])).toEqual([message])
        expect(Math.max(...pages.map(sizeOf))).toBeLessThan(2_500_000)
      }
    }),
    { numRuns: 30 },
  )
})
