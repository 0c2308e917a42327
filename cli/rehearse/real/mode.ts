/** The variable that tells a script check to store something, or to look for it. */
export const modeVariable = "DRYDOCK_REHEARSAL"
export type Mode = "write" | "verify"
