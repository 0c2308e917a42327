import { setFlagsFromString } from "node:v8"
import { passedThrough } from "../../core/platform/buffers.ts"

const transferIdle_ms = 5_000
let transfer: NodeJS.Timeout | undefined

/** By default, V8 lets a busy heap grow to four times its live size, and cannot always give that back. */
export const limitHeapGrowth = (): void => setFlagsFromString("--heap-growing-percent=100")

/**
 * Notes bytes of an image that pass through the daemon. V8 counts even freed buffers against the heap's limit, and would
 * collect the whole heap every five chunks. So the limit is lifted meanwhile, and minor collections bound the memory.
 */
export function transferred(bytes: Uint8Array): Uint8Array {
  if (transfer === undefined) setFlagsFromString("--heap-growing-percent=1000")
  transfer ??= setTimeout(() => {
    transfer = undefined
    limitHeapGrowth()
  }, transferIdle_ms).unref()
  transfer.refresh()
  passedThrough(bytes.length)
  return bytes
}
