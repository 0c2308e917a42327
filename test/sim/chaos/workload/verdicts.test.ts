import fc from "fast-check"
import { expect, it } from "vitest"
import { WorkloadHistory, type WriteOutcome } from "../../../../sim/chaos/workload/history.ts"
import { type Clients, readLast } from "../../../../sim/chaos/workload/last-reads.ts"
import { findLostWrite, findStaleRead } from "../../../../sim/chaos/workload/verdicts.ts"

/** A store with one copy, whose clock the test moves. */
class Store implements Clients {
  now = 0
  readonly history = new WorkloadHistory(this)
  readonly values = new Set<number | string>()
  outcome: WriteOutcome = "acknowledged"
  answers = true

  add(outcome = this.outcome, takesEffect = outcome === "acknowledged"): number {
    const { value, end } = this.history.beginAdd()
    if (takesEffect) this.values.add(value)
    end(outcome, "n1", "the disk is full")
    return value
  }

  listEverywhere(): () => boolean {
    const { end, fail } = this.history.beginList()
    if (this.answers) end(this.values, "n2")
    else fail("no quorum")
    return () => true
  }

  /** Makes the last reads within a minute, and returns the first problem. */
  judge(meanwhile: () => void = () => {}): string | undefined {
    const waits = readLast(this, 1_000, 60_000)
    for (let next = waits.next(); ; next = waits.next()) {
      if (next.done) return next.value ?? findLostWrite(this.history)
      if (!next.value.isDone()) this.now += next.value.span_ms
      meanwhile()
    }
  }
}

const writes = fc.array(
  fc.constantFrom<readonly [WriteOutcome, boolean]>(
    ["acknowledged", true],
    ["refused", false],
    ["unknown", true],
    ["unknown", false],
  ),
)

function storeAfter(adds: ReadonlyArray<readonly [WriteOutcome, boolean]>): Store {
  const store = new Store()
  for (const [outcome, takesEffect] of adds) {
    store.add(outcome, takesEffect)
    store.listEverywhere()
  }
  return store
}

it("a store that keeps its promises passes both checks, whatever becomes of its unknown writes", () => {
  fc.assert(
    fc.property(writes, (adds) => {
      const store = storeAfter(adds)

      expect([store.judge(), findStaleRead(store.history)]).toEqual([undefined, undefined])
      const count = (wanted: WriteOutcome): number => adds.filter(([outcome]) => outcome === wanted).length
      expect(store.history.counts).toMatchObject({ refused: count("refused"), unknown: count("unknown") })
    }),
  )
})

it("the loss of any acknowledged value is found, and named", () => {
  fc.assert(
    fc.property(writes, writes, (before, after) => {
      const store = storeAfter(before)
      const value = store.add()
      for (const add of after) store.add(...add)
      store.values.delete(value)

      expect(store.judge()).toMatch(new RegExp(`^the acknowledged value ${value} is missing after the recovery\n`))
    }),
  )
})

it("the report has the acknowledgement, the last fault before it, and the faults that followed", () => {
  const store = new Store()
  store.add()
  for (const words of ["n3 is frozen", "n1 is cut off"]) store.history.noteFault(words)
  store.now = 1_500
  store.add("acknowledged", false)
  store.history.noteFault("n1 is down")
  store.add("acknowledged", false)

  expect(store.judge()).toMatchInlineSnapshot(`
    "the acknowledged value 2 is missing after the recovery, as is 1 later one
      +0.000s n1 is cut off
      +1.500s n1 acknowledged 2
      +1.500s n1 is down
      +61.500s n2 listed 2 values, without 2"
  `)
})

it("the report of a missing value shows what was listed in its place, such as a whole row", () => {
  const store = new Store()
  store.values.add(JSON.stringify({ id: store.add("acknowledged", false) }))

  expect(store.judge()).toMatch(/without 1\n {2}That list has "{\\"id\\":1}", which no client has sent\./)
})

it("a value that arrives late is not lost, but the reads without it are stale", () => {
  const store = new Store()
  const value = store.add("acknowledged", false)

  expect(store.judge(() => store.now > 45_000 && store.values.add(value))).toBeUndefined()
  expect(findStaleRead(store.history)).toMatch(/^the acknowledged value 1 is missing from a later read/)
})

it("a read may lack a value that was acknowledged after it began", () => {
  const store = new Store()
  const read = store.history.beginList()
  store.add()
  read.end([], "n2")

  expect(findStaleRead(store.history)).toBeUndefined()
})

it.each<[string, (store: Store) => unknown, RegExp]>([
  ["nobody has sent", (store) => store.values.add("1x"), /^the value "1x" was listed, although no client had sent it/],
  ["was sent only later", (store) => store.values.add(2), /^the value "2" was listed, although no client had sent it/],
  ["was refused", (store) => store.add("refused", true), /^the value 2 was listed, although it was refused/],
])("a value that %s fails, even if it is gone by the end", (_, spoil, message) => {
  const store = new Store()
  store.add()
  spoil(store)
  store.listEverywhere()
  store.values.delete("1x")
  store.values.delete(2)
  store.add()

  expect(store.judge()).toMatch(message)
})

it("values that were there at first are accepted, and never sent again", () => {
  const store = new Store()
  store.history.initial = new Set(["1", "seed"])
  store.values.add("1").add("seed")

  expect([store.add(), store.judge()]).toEqual([2, undefined])
})

it("a run without an acknowledged write does not pass", () => {
  const store = Object.assign(new Store(), { outcome: "unknown" })

  expect(store.judge()).toBe("no add was acknowledged, so the run has tested nothing. Its last error: the disk is full")
})

it("a run whose last read fails does not pass, although earlier reads had every value", () => {
  const store = storeAfter([["acknowledged", true]])
  store.answers = false

  expect(store.judge()).toMatch(/^no list succeeded within 60000 ms after the recovery.* no quorum$/)
})
