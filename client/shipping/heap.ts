import { setFlagsFromString } from "node:v8"

/**
 * For a short-lived process that ships an image. V8 counts the buffers of sockets against the heap's limit, so a small
 * heap would be collected whole every few megabytes.
 */
export const allowHeapToGrow = (): void => setFlagsFromString("--heap-growing-percent=400")
