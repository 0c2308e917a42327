/**
 * The daemon's environment. glibc reads it when a process starts, so the launchers set it (tools/bundle.mjs and
 * packaging/drydock.sh). The value is glibc's initial one. Unless it is set, glibc raises it to the largest buffer that was
 * freed, and each thread then keeps twice as much free memory for ever.
 */
export const allocatorSettings: Readonly<Record<string, string>> = { MALLOC_MMAP_THRESHOLD_: "131072" }
