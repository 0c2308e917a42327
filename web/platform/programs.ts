import type { Program } from "../../sim/machine/kernel/process.ts"
import type * as Programs from "../../sim/machine/tools/programs.ts"
import { later } from "./later.ts"

/** As `sim/machine/tools/programs.ts` has them, which is loaded later. */
export const server: Program = (process, args) => later().programs.server(process, args)
export const unsimulated: typeof Programs.unsimulated = (...args) => later().programs.unsimulated(...args)
export const init: Program = (process, args) => later().programs.init(process, args)
export const knownProgram = (name: string): Program | undefined => later().programs.knownProgram(name)
export const applicationOf: typeof Programs.applicationOf = (image) => later().programs.applicationOf(image)
export const streamServerOf: typeof Programs.streamServerOf = (image) => later().programs.streamServerOf(image)
