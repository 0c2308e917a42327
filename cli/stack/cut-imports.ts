import * as api from "../../client/api/index.ts"
import { ifAnswered } from "../../client/errors.ts"
import { stackFilter } from "../../client/release/namespace.ts"
import { linesOf } from "../../client/tasks/output.ts"
import { cutImportWarning } from "../../scheduler/data/first-imports.ts"
import { warningText } from "../../scheduler/folders/advice.ts"
import type { Cli } from "../cli.ts"

/**
 * Warns if removing these services interrupts a database's first import. Call it before they are removed. The cluster's
 * own warning disappears with its service, but the half-imported data stays.
 */
export async function warnOfCutImports(
  cli: Cli,
  stack: string,
  services: ReadonlyArray<{ readonly id: string; readonly name: string }>,
): Promise<void> {
  const tasks = (await ifAnswered(api.listTasks(cli.engine, { filters: [stackFilter(stack)] }))) ?? []
  const importing = tasks.filter(({ Status }) => Status.State === "starting" && Status.ImportingSince)
  for (const { id, name } of services)
    if (importing.some(({ ServiceID }) => ServiceID === id))
      cli.err(linesOf([`Warning: ${warningText(cutImportWarning(name))}`]))
}
