import { expect, test } from "vitest"
import { LogSource } from "../../../nodes/agent/log-source.ts"

test("a log whose times are out of order can be reopened after any line", () => {
  const log = [1, 2, 1, 2, 3, 2, 3, 4].map((at, index) => ({ stream: "stdout", at, data: `${index}\n` }) as const)
  for (let count = 1; count <= log.length; count++) {
    const source = new LogSource("task", { follow: true, stdout: true, stderr: true }, undefined)
    source.open("container")
    source.take(log.slice(0, count))
    const command = source.open("container")
    source.take(log.slice(log.findIndex(({ at }) => "since" in command && at >= command.since)))
    expect(source.part(10_000)?.entries).toEqual(log)
  }
})

const line = (at: number) => ({ stream: "stdout", at, data: `${at}\n` }) as const

function sourceWith(...times: ReadonlyArray<number>): LogSource {
  const source = new LogSource("task", { follow: false, stdout: true, stderr: true }, undefined)
  source.open("container")
  source.take(times.map(line))
  return source
}

test("a part is repeated until it is confirmed, and a second confirmation skips nothing", () => {
  const source = sourceWith(1, 2)
  source.end()
  expect(source.part(200)).toMatchObject({ entries: [line(1)], done: false })
  expect(source.part(10_000)?.entries).toEqual([line(1)])
  source.confirm()
  source.confirm()
  expect(source.part(200)).toMatchObject({ from: { at: 1 }, entries: [line(2)], done: true })
  source.confirm()
  expect([source.part(1), source.bytes, source.wantsEngine]).toEqual([undefined, 0, false])
})

test("a log that was rotated between two reads says that lines are missing", () => {
  const source = sourceWith(1, 2)
  source.open("container")
  source.take([line(9)])
  expect(source.part(10_000)).toMatchObject({ hasGap: true, entries: [{}, {}, { stream: "stderr" }, line(9)] })
})

test.each([
  [[], "No such container", undefined],
  [[], "disk error", true],
  [[1], "No such container", true],
])("after the lines %j, the error %j is a gap: %s", (times, error, hasGap) => {
  const source = sourceWith(...times)
  source.fail(5, error)
  const part = source.part(10_000)
  expect([part?.done, part?.hasGap]).toEqual([true, hasGap])
})

test("a restart forgets the queue, and reads from the reader's position", () => {
  const source = sourceWith(1, 2, 3)
  source.end()
  source.restart({ at: 2, skip: 1 })
  expect([source.wantsEngine, source.bytes, source.open("container")]).toMatchObject([true, 0, { since: 2 }])
  source.take([line(2), line(3)])
  expect(source.part(10_000)).toMatchObject({ entries: [line(3)], done: false })
})
