import { setFlagsFromString } from "node:v8"

/**
 * Lets the heap grow, for a short-lived process that ships an image. V8 counts the buffers of sockets against the
 * heap's limit, so a small heap would be fully collected every few megabytes.
 */
export const allowHeapToGrow = (): void => setFlagsFromString("--heap-growing-percent=1000")
