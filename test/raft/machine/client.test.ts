import { describe, expect, it } from "vitest"
import { type CallOutcome, Client } from "../../../raft/machine/client.ts"
import { Driver } from "../../../raft/machine/driver.ts"
import { parseAnswer, parseRequest, type Reply, type Request } from "../../../raft/machine/protocol.ts"
import { MemoryLogStorage } from "../../../raft/storage/memory.ts"
import { EventQueue } from "../../../sim/time/event-queue.ts"
import { counter } from "./counter.ts"

const result = { type: "result", result: { ok: true, value: 1 } } as const

function connected() {
  const queue = new EventQueue(0)
  const sent: Array<Request & { readonly to: number }> = []
  const outcomes: Array<CallOutcome> = []
  const client = new Client(counter, [1, 2, 3], 1, {
    send: (to, request) => sent.push({ ...request, to }),
    after(delay_ms, act) {
      let isCancelled = false
      queue.after(delay_ms, () => isCancelled || act())
      return () => {
        isCancelled = true
      }
    },
  })
  const call = (name = "add") => client.call([name], 10_000, (outcome) => outcomes.push(outcome))
  const answer = (reply: Reply, to = sent.at(-1)) => client.receive({ ...reply, id: to?.id ?? 0 })
  /** A command is on its way, in the session "s". */
  function command(): void {
    call()
    answer({ type: "opened", session: "s" })
  }
  return { queue, sent, outcomes, client, call, answer, command }
}

describe("a client", () => {
  it("uses one session for commands that follow each other, and none for a query", () => {
    const { sent, call, answer, command } = connected()
    command()
    answer(result)
    call()
    call("count")
    expect(sent).toMatchObject([
      { type: "open" },
      { session: "s", number: 1 },
      { session: "s", number: 2 },
      { type: "query" },
    ])
  })

  it("tries the next member after 500 ms, and still accepts a late answer", () => {
    const { queue, sent, outcomes, answer, command } = connected()
    command()
    queue.runFor(1_000)
    expect(sent.slice(1)).toMatchObject([1, 2, 3].map((to) => ({ to, number: 1 })))
    answer(result, sent[1])
    answer(result)
    queue.runFor(20_000)
    expect([outcomes, sent.length]).toEqual([[result], 4])
  })

  it("follows two redirects at once, and later ones after a pause", () => {
    const { queue, sent, answer, call } = connected()
    call()
    for (const leader of [3, 2, 3]) {
      answer({ type: "refused", leader })
      queue.runFor(49)
    }
    expect(sent.map(({ to }) => to)).toEqual([1, 3, 2])
    queue.runFor(1)
    expect(sent.at(-1)?.to).toBe(3)
  })

  it.each<readonly [Reply, string]>([
    [{ type: "refused", leader: 0 }, "not applied"],
    [{ type: "invalid", reason: "too large" }, "not applied"],
    [{ type: "expired" }, "not applied"],
    [{ type: "undecided", leader: 0 }, "unknown"],
  ])("that gives up after %j says that the command is %s", (reply, type) => {
    const { outcomes, client, answer, command } = connected()
    command()
    answer(reply)
    client.giveUpAll("closed")
    expect(outcomes).toMatchObject([{ type }])
  })

  it("opens no new session for a command that the expired one may have applied", () => {
    const { queue, outcomes, answer, command } = connected()
    command()
    queue.runFor(500)
    answer({ type: "expired" })
    expect(outcomes).toEqual([{ type: "unknown", reason: "the session expired before the result arrived" }])
  })

  it("sends at most 64 calls at a time", () => {
    const { sent, call, answer } = connected()
    for (let i = 0; i < 66; i++) call("count")
    expect(sent).toHaveLength(64)
    answer(result)
    expect(sent).toHaveLength(65)
  })
})

describe("a message", () => {
  const command = { id: 1, type: "command", session: "s", number: 1, call: ["add", 1] }

  it.each([
    [{ id: 1, type: "open" }, true],
    [{ id: 1, type: "query", call: ["count"] }, true],
    [command, true],
    [{ type: "open" }, false],
    [{ ...command, type: "other" }, false],
    [{ ...command, call: [1] }, false],
    [{ ...command, call: "add" }, false],
    [{ ...command, session: 1 }, false],
    [{ ...command, number: 0 }, false],
    [{ ...command, number: 1.5 }, false],
    [null, false],
  ])("%j is a request: %s", (message, isValid) => {
    expect(parseRequest(JSON.stringify(message))).toEqual(isValid ? message : undefined)
  })

  it.each([
    ['{"id":1,"type":"expired"}', true],
    ['{"id":1}', false],
    ['{"type":"expired"}', false],
    ["{", false],
  ])("%s is an answer: %s", (text, isValid) => {
    expect(parseAnswer(text) !== undefined).toBe(isValid)
  })
})

describe("a member", () => {
  it("answers commands and queries, and restarts from a snapshot of what it has applied", () => {
    const storage = new MemoryLogStorage()
    const queue = new EventQueue(0)
    function start(): Driver {
      const driver: Driver = new Driver(
        counter,
        { id: 1, voters: [1], limits: { snapshotInterval_entries: 3 } },
        {
          now: () => queue.now,
          wallClock: () => queue.now,
          random: () => 0.5,
          wakeAt: () => {},
          send: () => {},
          load: () => storage.load(),
          save(saves, done) {
            for (const save of saves) storage.save(save)
            queue.after(1, () => done(true))
          },
        },
      )
      for (const _ of [0, 1]) {
        driver.wake()
        queue.runFor(5_000)
      }
      return driver
    }
    function ask(driver: Driver, question: Parameters<Driver["request"]>[0]): Reply | undefined {
      let answer: Reply | undefined
      driver.request(question, (reply) => {
        answer = reply
      })
      queue.runFor(10)
      return answer
    }

    const first = start()
    const { session } = Object(ask(first, { type: "open" }))
    for (const number of [1, 2, 3, 4]) ask(first, { type: "command", session, number, call: ["add", number] })
    expect(ask(first, { type: "query", call: ["missing"] })?.type).toBe("invalid")
    expect(storage.load().snapshot).toBeDefined()
    expect(ask(start(), { type: "query", call: ["count"] })).toEqual({
      type: "result",
      result: { ok: true, value: 10 },
    })
  })
})
