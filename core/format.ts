import { drydockVersion } from "./version.ts"

/** The format of stored data, and the release that wrote it. Releases before 0.3.0 do not record themselves. */
export interface Written {
  readonly format: number
  readonly release?: unknown
}

/**
 * The error message for data that a later release wrote, with the remedy. `format` is the newest that this release
 * reads.
 */
export function newerDataMessage(what: string, found: Written, format: number): string {
  const writer = typeof found.release === "string" ? `Drydock ${found.release}` : "a later release of Drydock"
  return (
    `${what} has format ${found.format}, written by ${writer}. This is Drydock ${drydockVersion}, which reads formats up to ${format}. ` +
    `Start ${writer} again, or restore the copy of the data directory from before the upgrade`
  )
}

/** Thrown for data in a format of a later release. */
export class NewerDataError extends Error {
  override readonly name = "NewerDataError"
  readonly facts: Parameters<typeof newerDataMessage>

  constructor(...facts: Parameters<typeof newerDataMessage>) {
    super(newerDataMessage(...facts))
    this.facts = facts
  }
}
