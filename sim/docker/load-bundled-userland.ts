import { createRequire } from "node:module"

/** Replaces load-userland.ts in the bundle, whose userland must share the kernel's classes with the other chunks. */
export const loadUserland = <A>(): A => createRequire(import.meta.url)("../../bundle/userland.js").default
