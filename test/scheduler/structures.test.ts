import * as fc from "fast-check"
import { describe, expect, it } from "vitest"
import { Heap } from "../../core/heap.ts"
import { Timers } from "../../core/timers.ts"
import {
  formatIpv4,
  formatSubnet,
  overlap,
  parseIpv4,
  parseSubnet,
  within,
} from "../../scheduler/allocator/address-space.ts"
import { isEqualSpec } from "../../scheduler/spec-equality.ts"

describe("the heap", () => {
  it("pops its items in order, for any sequence of pushes and pops", () => {
    fc.assert(
      fc.property(fc.array(fc.option(fc.integer(), { nil: undefined })), (steps) => {
        const heap = new Heap<number>((a, b) => a < b)
        const model: Array<number> = []
        for (const step of steps) {
          if (step === undefined) expect(heap.pop()).toBe(model.shift())
          else {
            heap.push(step)
            model.push(step)
            model.sort((a, b) => a - b)
          }
          expect(heap.peek()).toBe(model[0])
          expect(heap.size).toBe(model.length)
        }
      }),
    )
  })
})

describe("timers", () => {
  it("fire once, in order, at the time that was set last", () => {
    const timers = new Timers()
    timers.set("a", 30)
    timers.set("b", 10)
    timers.set("c", 20)
    timers.set("d", 20)
    timers.set("a", 20)
    timers.clear("c")
    expect(timers.next()).toBe(10)
    expect(timers.due(9)).toEqual([])
    expect(timers.due(20)).toEqual(["b", "d", "a"])
    expect(timers.due(100)).toEqual([])
    expect(timers.next()).toBeUndefined()
  })
})

describe("addresses", () => {
  it("are read as they are written", () => {
    fc.assert(
      fc.property(fc.integer({ min: 0, max: 2 ** 32 - 1 }), fc.integer({ min: 0, max: 32 }), (address, length) => {
        expect(parseIpv4(formatIpv4(address))).toBe(address)
        const subnet = parseSubnet(`${formatIpv4(address)}/${length}`)
        expect(subnet && within(subnet, address)).toBe(true)
        expect(subnet && formatSubnet(subnet).endsWith(`/${length}`)).toBe(true)
      }),
    )
  })

  it.each(["", "1.2.3", "1.2.3.4.5", "1.2.3.256", "01.2.3.4", "a.b.c.d", "::1"])(
    "%j is not an IPv4 address",
    (text) => {
      expect(parseIpv4(text)).toBeUndefined()
      expect(parseSubnet(`${text}/24`)).toBeUndefined()
    },
  )

  it.each(["10.0.0.0", "10.0.0.0/33", "10.0.0.0/", "10.0.0.0/8/8", "10.0.0.0/x"])("%j is not a subnet", (text) => {
    expect(parseSubnet(text)).toBeUndefined()
  })

  it.each([
    ["10.0.0.0/24", "10.0.1.0/24", false],
    ["10.0.0.0/16", "10.0.1.0/24", true],
    ["10.0.1.128/25", "10.0.1.0/24", true],
  ])("%s and %s overlap: %s", (a, b, expected) => {
    const [one, other] = [parseSubnet(a), parseSubnet(b)]
    expect(one && other && overlap(one, other)).toBe(expected)
    expect(one && other && overlap(other, one)).toBe(expected)
  })
})

describe("the equivalence of specs", () => {
  it.each([
    [{ a: 1, b: { c: [1, 2] } }, { b: { c: [1, 2] }, a: 1 }, true],
    [{ a: 1 }, { a: 2 }, false],
    [{ a: [1, 2] }, { a: [2, 1] }, false],
    [{ a: [1] }, { a: [1, 2] }, false],
    [undefined, {}, true],
    [{}, { a: [], b: {}, c: 0, d: "", e: false, f: { g: [] } }, true],
    [{}, { a: { b: 1 } }, false],
    [{ a: "x" }, {}, false],
    [{}, { Delay: 0 }, false],
    [{ RestartPolicy: { Delay: 0 } }, {}, false],
    [{ Delay: 0 }, { Delay: 0 }, true],
  ])("%j and %j: %s", (a, b, expected) => {
    expect(isEqualSpec(a, b)).toBe(expected)
    expect(isEqualSpec(b, a)).toBe(expected)
  })
})
