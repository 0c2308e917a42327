import { setFlagsFromString } from "node:v8"
import { runInNewContext } from "node:vm"

/** A buffer that outlives two collections stays until a full one, so this is well above the bytes in use at a time. */
const collectEvery_bytes = 8 * 2 ** 20

let collect: ((options: { readonly type: "minor" }) => void) | undefined
let passed = 0

/**
 * Counts bytes that have passed through short-lived buffers, and frees those with a collection of the young generation,
 * which takes about a millisecond. Left to V8, every few dozen megabytes of buffers cost a full collection.
 */
export function passedThrough(bytes: number): void {
  passed += bytes
  if (passed < collectEvery_bytes) return
  passed = 0
  if (collect === undefined) {
    setFlagsFromString("--expose-gc")
    collect = runInNewContext("gc")
    setFlagsFromString("--no-expose-gc")
  }
  collect?.({ type: "minor" })
}
