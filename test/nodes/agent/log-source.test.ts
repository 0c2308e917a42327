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
