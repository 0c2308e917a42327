import { durationOf } from "../../docker/engine/duration.ts"
import type { CommandLine } from "../../docker/engine/options.ts"
import { sizeOf } from "../../docker/engine/size.ts"
import type { Process, Program, Run } from "../../docker/kernel/process.ts"
import { signals } from "../../docker/kernel/signals.ts"
import { fail, hasOption, optionOf, tool } from "./tool.ts"

/** Counts bytes as a process's memory without holding any; more than its container may have ends it. */
function* occupy(process: Process, bytes: number): Run<void> {
  const { kernel } = process
  process.memory = bytes
  if (kernel.memory <= kernel.memoryLimit) return
  kernel.outOfMemory(process)
  yield undefined
}

/** The program of estesp/hogit: it fills ten rows of an array, one every three seconds. */
function* hogit(process: Process): Run<number> {
  const rowBytes = 8 * 2 ** 20
  for (let row = 0; row < 10; row++) {
    yield* process.write(`Populating row ${row} of 500000 sized array of uint64 values\n`)
    yield* occupy(process, (row + 1) * rowBytes)
    yield* process.write("Waiting 3 seconds before next row creation\n")
    yield* process.sleep(3_000)
  }
  return 0
}

const worker = (bytes: number, hangs: boolean) =>
  function* (process: Process): Run<number> {
    yield* occupy(process, bytes)
    if (hangs) yield* process.sleep(Number.POSITIVE_INFINITY)
    for (;;) yield* process.step(100_000)
  }

/** `stress --cpu 4 --vm 1 --vm-bytes 128M --timeout 10s` */
function* stress(process: Process, line: CommandLine): Run<number> {
  const { kernel, name, pid } = process
  const count = (...names: ReadonlyArray<string>): number => Math.trunc(Number(optionOf(line, ...names))) || 0
  const [cpu, io, vm, hdd] = [count("c", "cpu"), count("i", "io"), count("m", "vm"), count("d", "hdd")]
  const all = cpu + io + vm + hdd
  if (all <= 0)
    return yield* fail(process, `Usage: ${name} [--cpu N] [--io N] [--vm N] [--vm-bytes B] [--timeout N]`, 0)
  const say = (text: string) => process.write(hasOption(line, "q", "quiet") ? "" : `${name}: info: [${pid}] ${text}\n`)
  yield* say(`dispatching hogs: ${cpu} cpu, ${io} io, ${vm} vm, ${hdd} hdd`)
  const bytes = sizeOf(optionOf(line, "vm-bytes") ?? "256M")
  const workers: Array<Process> = []
  for (let at = 0; at < all; at++)
    workers.push(process.fork(at < vm ? worker(bytes, hasOption(line, "vm-hang")) : worker(0, false)))
  const start = kernel.now
  const alarm = process.fork(function* (child) {
    yield* child.sleep(durationOf(optionOf(line, "t", "timeout") ?? "0") || Number.POSITIVE_INFINITY)
    return 0
  })
  while ([alarm, ...workers].every(({ exitCode }) => exitCode === undefined)) yield* process.pause()
  const lost = workers.find(({ killed }) => killed)
  for (const one of [alarm, ...workers]) kernel.deliver(one, signals.KILL)
  const run = `run completed in ${Math.round((kernel.now - start) / 1_000)}s`
  if (lost === undefined) {
    yield* say(`successful ${run}`)
    return 0
  }
  const failure = `${name}: FAIL: [${pid}]`
  return yield* fail(
    process,
    `${failure} <-- worker ${lost.pid} got signal ${(lost.exitCode ?? 0) - 128}\n${failure} failed ${run}`,
  )
}

const valued = [..."cimdt", "cpu", "io", "vm", "hdd", "timeout", "vm-bytes", "vm-hang"]

/** Programs that show what limits do. */
export const loadTools: ReadonlyArray<readonly [string, Program]> = [
  ["hogit", hogit],
  ["stress", tool(stress, valued)],
  ["stress-ng", tool(stress, valued)],
]
