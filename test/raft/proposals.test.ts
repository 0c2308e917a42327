import fc from "fast-check"
import { describe, expect, it } from "vitest"
import { Proposals } from "../../raft/index.ts"
import { among, Group, logOf } from "./group.ts"

describe("the outcome of proposals", () => {
  it("a proposal is committed when its index is, with its term", () => {
    const proposals = new Proposals<string>()
    proposals.add({ index: 2, term: 1 }, "a")
    proposals.add({ index: 3, term: 1 }, "b")
    expect(proposals.committed(logOf(1, 1))).toEqual([{ context: "a", index: 2, term: 1, outcome: "committed" }])
    expect(proposals.size).toBe(1)
    expect(proposals.committed(logOf(1, 1, 1).slice(2))).toEqual([
      { context: "b", index: 3, term: 1, outcome: "committed" },
    ])
  })

  it("a proposal is lost when another entry is committed in its place, or one of a later term before it", () => {
    const proposals = new Proposals<string>()
    proposals.add({ index: 2, term: 1 }, "replaced")
    proposals.add({ index: 9, term: 1 }, "cut off")
    proposals.add({ index: 10, term: 2 }, "open")
    expect(proposals.committed(logOf(1, 2))).toMatchObject([
      { context: "replaced", outcome: "lost" },
      { context: "cut off", outcome: "lost" },
    ])
    expect(proposals.size).toBe(1)
  })

  it("a proposal whose index is covered by a snapshot has an unknown outcome, unless its term shows that it is lost", () => {
    const proposals = new Proposals<string>()
    proposals.add({ index: 2, term: 1 }, "may be in it")
    proposals.add({ index: 3, term: 3 }, "of a later term than the snapshot")
    proposals.add({ index: 9, term: 1 }, "after it, of an earlier term")
    proposals.add({ index: 10, term: 3 }, "open")
    expect(proposals.restored({ index: 5, term: 2 })).toMatchObject([
      { context: "may be in it", outcome: "unknown" },
      { context: "of a later term than the snapshot", outcome: "lost" },
      { context: "after it, of an earlier term", outcome: "lost" },
    ])
    expect(proposals.stopped()).toMatchObject([{ context: "open", outcome: "unknown" }])
    expect(proposals.size).toBe(0)
  })

  it("a proposal has the same outcome whether it is added before or after its entries are committed", () => {
    const log = fc
      .array(fc.integer({ min: 1, max: 4 }), { minLength: 1, maxLength: 12 })
      .map((terms) => logOf(...terms.sort()))
    const proposal = fc.record({ index: fc.integer({ min: 1, max: 14 }), term: fc.integer({ min: 1, max: 5 }) })
    fc.assert(
      fc.property(log, fc.nat(12), fc.boolean(), proposal, (entries, cut, hides, proposed) => {
        const [before, after] = [entries.slice(0, cut), entries.slice(cut)]
        const tell = (proposals: Proposals<string>) => {
          const last = before.at(-1)
          const first = hides && last !== undefined ? proposals.restored(last) : proposals.committed(before)
          return [...first, ...proposals.committed(after)]
        }
        const early = new Proposals<string>()
        early.add(proposed, "x")
        const [told] = tell(early)
        const late = new Proposals<string>()
        tell(late)
        expect(late.add(proposed, "x")).toEqual(told)
        expect(late.size).toBe(told === undefined ? 1 : 0)
        const entry = entries[proposed.index - 1]
        const hidden = hides && proposed.index <= before.length
        if (entry?.term === proposed.term && !hidden) expect(told?.outcome).toBe("committed")
        if (told?.outcome === "lost") expect(entry?.term).not.toBe(proposed.term)
      }),
    )
  })

  it("is reported once for each, in their order, however the commits are batched", () => {
    fc.assert(
      fc.property(fc.array(fc.integer({ min: 1, max: 5 }), { maxLength: 20 }), (portions) => {
        const log = logOf(...portions.flatMap((size) => Array<number>(size).fill(1)))
        const proposals = new Proposals<number>()
        for (const { index, term } of log) proposals.add({ index, term }, index)
        let from = 0
        for (const size of portions) {
          const entries = log.slice(from, from + size)
          from += size
          expect(proposals.committed(entries).map(({ context }) => context)).toEqual(entries.map(({ index }) => index))
          expect(proposals.size).toBe(log.length - from)
        }
      }),
    )
  })

  it("a leader that was cut off learns the outcome of its proposals from the next one's first entry", () => {
    const group = new Group({ size: 3 })
    group.elect(1)
    const proposals = new Proposals<string>()
    const propose = (text: string) => {
      const proposed = group.propose(1, text)
      if (proposed.accepted) proposals.add(proposed, text)
    }
    propose("reaches 2")
    group.stabilize(({ from, to, message }) => from === 1 && to === 2 && message.type === "append")
    propose("reaches nobody")
    group.take()
    group.seat(1).committed = []
    group.elect(2, among(2, 3))
    expect(proposals.committed(group.seat(1).committed)).toEqual([])
    group.wake(2)
    group.stabilize()
    expect(proposals.committed(group.seat(1).committed)).toMatchObject([
      { context: "reaches 2", outcome: "committed" },
      { context: "reaches nobody", outcome: "lost" },
    ])
  })
})
