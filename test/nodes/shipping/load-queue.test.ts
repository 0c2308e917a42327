import fc from "fast-check"
import { expect, it } from "vitest"
import { LoadQueue } from "../../../nodes/shipping/load-queue.ts"

const sizes = fc.array(fc.integer({ min: 1, max: 4_000 }), { minLength: 1, maxLength: 12 })

it("every load begins, and runs only beside loads that are four times as large or as small", () => {
  const law = fc.property(sizes, fc.infiniteStream(fc.nat()), (all, choices) => {
    const queue = new LoadQueue()
    const running: Array<number> = []
    const begun = new Set<number>()
    const sizeOf = (index: number): number => all[index] ?? 0
    const ends = all.map((size, index) =>
      queue.add(size * 2 ** 20, () => {
        expect(running.filter((other) => sizeOf(other) < 4 * size)).toEqual([])
        running.push(index)
        begun.add(index)
      }),
    )
    while (running.length > 0) {
      const waiting = all.filter((_, index) => !begun.has(index))
      expect(waiting.filter((size) => running.every((other) => sizeOf(other) >= 4 * size))).toEqual([])
      const [ended = 0] = running.splice(choices.next().value % running.length, 1)
      ends[ended]?.()
    }
    expect([begun.size, queue.isEmpty]).toEqual([all.length, true])
  })
  fc.assert(law, { seed: 1 })
})
