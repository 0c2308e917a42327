import { availableParallelism } from "node:os"
import { setFlagsFromString } from "node:v8"
import type { StartThread } from "../sim/threads/pool.ts"
import { workersOf } from "../sim/threads/workers.ts"

// These flags make V8 optimize less. Most rehearsals end before optimizing pays off, and it costs a quarter of their
// CPU time. `--interrupt-budget` was removed in V8 12 (Node 22), which would report it as unknown on standard error.
if (Number.parseInt(process.versions.v8, 10) < 12) setFlagsFromString("--interrupt-budget=250000")
setFlagsFromString("--max-inlined-bytecode-size-cumulative=200")

/** Whether the calling thread may block for several seconds. It may in Node, but not in a web page. */
export const mayBlock: boolean = true

export const threads_max = (): number => availableParallelism()

export const startThread: StartThread = workersOf(new URL("./worker.js", import.meta.url))
