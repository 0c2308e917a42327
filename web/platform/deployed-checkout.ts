import { CliError } from "../../client/errors.ts"

/** A page has no `drydock deploy`, so its files are the checkout of no deployed project. */
export const noteDifferences = (): Promise<void> => Promise.resolve()

export function withNewImage(): never {
  throw new CliError("to run a deployed service with another image, you need Drydock on your machine")
}
