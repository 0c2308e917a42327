import { expect, test } from "vitest"
import type { Program } from "../../../../sim/docker/kernel/process.ts"
import { interpret } from "../../../../sim/programs/runtimes/interpreter.ts"
import { runSimulated } from "../../docker/small-kernel.ts"

/** Loads modules, and then computes without waiting. */
const starting =
  (modules: number, slices: number): Program =>
  (process) =>
    interpret(process, {}, (host) => ({
      memory: 0,
      *main() {
        for (let count = 0; count < modules; count++) yield* host.systemCall('["progress"]', new Uint8Array())
        for (let count = 0; count < slices; count++) yield* host.preempted()
      },
    }))

const ends = (modules: number, slices: number): boolean =>
  runSimulated(["true"], { program: () => starting(modules, slices), within_ms: 600_000 }).exitCode !== undefined

test("a program of many modules may take long to set itself up, and is still slowed down in an endless loop", () => {
  expect([ends(1, 2_500), ends(500, 2_500), ends(5_000, 20_000)]).toEqual([false, true, false])
})
