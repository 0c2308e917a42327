import { createRequire } from "node:module"

/** Loads the userland synchronously, because a simulation step cannot await. Node 20.19 can `require` ES modules. */
export const loadUserland = <A>(): A => createRequire(import.meta.url)("../programs/index.js").default
