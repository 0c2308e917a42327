import type { Process } from "../../docker/kernel/process.ts"

/** Valid input that the simulation does not implement. The program reports it on stderr and fails. */
export class NotSimulated extends Error {
  constructor(what: string) {
    super(`not simulated: ${what}`)
  }
}

const withGaps = new WeakSet<Process>()

/** Notes that the real program may have had another result, and so may the scripts that called it. */
export function noteGap(process: Process): void {
  withGaps.add(process)
  if (process.parent) noteGap(process.parent)
}

export const hasGap = (process: Process): boolean => withGaps.has(process)

/** Reports what is not simulated, for a program that goes on without it. */
export function warn(process: Process, what: string): void {
  noteGap(process)
  process.descriptors.get(2)?.write(`${process.name}: not simulated: ${what}\n`)
}

/** Throws NotSimulated, but only warns in a task: its health check must not fail for what the simulation lacks. */
export function refuse(process: Process, what: string): void {
  if (!process.kernel.policy.skipsGaps) throw new NotSimulated(what)
  warn(process, what)
}
