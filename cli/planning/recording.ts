import { type Recording, recordWrites } from "../../client/recording.ts"
import type { Cli } from "../cli.ts"

/** For a dry run: a command's write requests are recorded instead of sent, and it prints no results. */
export function recording(cli: Cli): { readonly cli: Cli; readonly changes: Recording["changes"] } {
  const { engine, changes } = recordWrites(cli.engine)
  return { cli: { ...cli, engine, out: () => {} }, changes }
}
