import * as mingo from "mingo"

/** A step of the simulation cannot await, and the page may not evaluate text. So mingo comes with the rest of the userland. */
export const loadMingo = (): typeof mingo => mingo
