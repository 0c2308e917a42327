import type { Process, Run } from "../../docker/kernel/process.ts"
import { Exit, SystemCalls } from "./system-calls.ts"
import { wasm } from "./wasm/coroutine.ts"

/** All that an interpreter in WebAssembly knows of the world. */
export interface InterpreterHost {
  readonly now: () => number
  /** `request` is JSON: the call's name and arguments. The result is bytes; or a text after `"`, JSON after `=`, an error's code after `!`. */
  readonly systemCall: (request: string, data: Uint8Array) => Run<string | Uint8Array>
  /** It has used up a time slice. */
  readonly preempted: () => Run<void>
}

export interface Interpreter {
  /** Bytes that it holds. */
  readonly memory: number
  /** Runs the program, which ends with the system call `exit`. */
  main(): Run<unknown>
}

/** Bytes that one program may hold, however much its container may. */
export const heap_max = 128 * 2 ** 20
/** What an interpreter takes beside its heap. */
const instance_bytes = 2 * 2 ** 20
/** Simulated time for a slice of fuel: about what it takes. */
const slice_ms = 4

/** The fuel that a system call takes. */
export const costOf = (...parts: ReadonlyArray<{ readonly length: number }>): number =>
  parts.reduce((sum, { length }) => sum + (length >> 1), 2_000)

/** Runs an interpreter as a process: with its share of the CPU, and within its container's memory. `setup` is what the program gets to know first. */
export function* interpret(
  process: Process,
  setup: object,
  start: (host: InterpreterHost) => Interpreter,
): Run<number> {
  const { kernel } = process
  const calls = new SystemCalls(process, setup)
  let interpreter: Interpreter | undefined
  function* checkMemory(): Run<void> {
    process.memory = interpreter?.memory ?? 0
    // One that comes to a bound of ours is taken to want all that its container may have.
    const bound =
      process.memory > heap_max
        ? `a simulated program may hold ${heap_max / 2 ** 20} MB`
        : kernel.heap?.hold(process, process.memory + instance_bytes) === false &&
          `the programs of a simulated host may hold ${kernel.heap.limit / 2 ** 20} MB together, and less while those of other hosts hold much`
    if (kernel.memory <= kernel.memoryLimit && !bound) return
    if (kernel.memory <= kernel.memoryLimit) process.descriptors.get(2)?.write(`${process.name}: ${bound}\n`)
    kernel.outOfMemory(process)
    yield undefined
  }
  try {
    // A driver can load the interpreter meanwhile, and gives requests a turn before the program begins.
    yield* process.sleep(1)
    interpreter = start({
      now: () => kernel.wallClock,
      *systemCall(request, data) {
        yield* checkMemory()
        return yield* calls.execute(request, data)
      },
      *preempted() {
        yield* checkMemory()
        if (calls.credit_ms > 0) {
          calls.credit_ms -= slice_ms
          process.progress()
        }
        yield* process.compute(slice_ms)
      },
    })
    yield* process.sleep(1)
    yield* interpreter.main()
    return 1
  } catch (error) {
    if (error instanceof Exit) return error.code
    if (!(error instanceof wasm.RuntimeError || error instanceof RangeError)) throw error
    yield* process.write(`${process.name}: the simulated interpreter has crashed: ${error.message}\n`, 2)
    return 139
  }
}
