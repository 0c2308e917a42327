import { drydockVersion } from "./version.ts"

/** Which format data have, and which release wrote them, where they say so (0.3.0 and later). */
export interface Written {
  readonly format: number
  readonly release?: unknown
}

/** Why this release does not touch data of a later one, and the way out. `format`: the newest that this one reads. */
export function newerDataMessage(what: string, found: Written, format: number): string {
  const writer = typeof found.release === "string" ? `Drydock ${found.release}` : "a later release of Drydock"
  return (
    `${what} has format ${found.format}, written by ${writer}. This is Drydock ${drydockVersion}, which reads formats up to ${format}. ` +
    `Start ${writer} again, or restore the copy of the data directory from before the upgrade`
  )
}

/** Data of a later release. */
export class NewerDataError extends Error {
  override readonly name = "NewerDataError"
  readonly facts: Parameters<typeof newerDataMessage>

  constructor(...facts: Parameters<typeof newerDataMessage>) {
    super(newerDataMessage(...facts))
    this.facts = facts
  }
}
