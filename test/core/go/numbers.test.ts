import * as Result from "effect/Result"
import * as fc from "fast-check"
import { describe, expect, it } from "vitest"
import { formatDuration, parseDuration } from "../../../core/go/duration.ts"
import { parseFloat64, parseInteger } from "../../../core/go/strconv.ts"
import { bytesSize, parseCpus, parseSize } from "../../../core/go/units.ts"

const value = (parsed: Result.Result<number | bigint, string>) => Number(Result.getOrUndefined(parsed))
const error = <A>(parsed: Result.Result<A, string>) => Result.getOrUndefined(Result.flip(parsed))

describe("numbers as Go writes them", () => {
  it.each([
    ["0", 0],
    ["42", 42],
    ["0x10", 16],
    ["010", 8],
  ])("reads %s as Go does", (text, number) => {
    expect(value(parseInteger("ParseUint", text, 0))).toBe(number)
  })

  it("tells a number that is out of range from invalid syntax", () => {
    expect(error(parseInteger("ParseUint", "18446744073709551616", 0))).toBe(
      'strconv.ParseUint: parsing "18446744073709551616": value out of range',
    )
    expect(error(parseInteger("ParseUint", "1.5", 0))).toBe('strconv.ParseUint: parsing "1.5": invalid syntax')
    expect(value(parseInteger("ParseInt", "-5", 0))).toBe(-5)
    expect(value(parseFloat64(".25"))).toBe(0.25)
  })

  it.each([
    ["1h2m3.5s", 3_723_500_000_000],
    ["250ms", 250_000_000],
    ["1.5h", 5_400_000_000_000],
    ["0", 0],
    ["-1s", -1_000_000_000],
  ])("reads the duration %s", (text, nanoseconds) => {
    expect(value(parseDuration(text))).toBe(nanoseconds)
  })

  it.each([
    ["", 'time: invalid duration ""'],
    ["s", 'time: invalid duration "s"'],
    ["5", 'time: missing unit in duration "5"'],
    ["9223372036855s", 'time: invalid duration "9223372036855s"'],
    ["5y", 'time: unknown unit "y" in duration "5y"'],
  ])("refuses the duration %j", (text, message) => {
    expect(error(parseDuration(text))).toBe(message)
  })

  it("reads back the durations it prints", () => {
    fc.assert(
      fc.property(fc.integer({ min: 0, max: 9e12 }), (ms) => {
        expect(value(parseDuration(formatDuration(BigInt(ms * 1e6))))).toBe(ms * 1e6)
      }),
    )
  })

  it.each([
    ["64M", 67_108_864],
    ["1.5GiB", 1_610_612_736],
    ["100", 100],
    ["1 kb", 1024],
    ["2t", 2_199_023_255_552],
  ])("reads the size %s", (text, bytes) => {
    expect(value(parseSize(text))).toBe(bytes)
  })

  it("refuses sizes in docker's words", () => {
    expect(error(parseSize("5x"))).toBe("invalid suffix: 'x'")
    expect(error(parseSize("abc"))).toBe("invalid size: 'abc'")
  })

  it("reads back whole sizes it prints", () => {
    fc.assert(
      fc.property(fc.integer({ min: 1, max: 9 }), fc.integer({ min: 0, max: 5 }), (count, power) => {
        expect(value(parseSize(bytesSize(count * 1024 ** power)))).toBe(count * 1024 ** power)
      }),
    )
  })

  it("reads CPUs as billionths, and fractions", () => {
    expect(value(parseCpus("0.05"))).toBe(50_000_000)
    expect(value(parseCpus("3/2"))).toBe(1_500_000_000)
    expect(error(parseCpus("abc"))).toBe("failed to parse abc as a rational number")
  })
})
