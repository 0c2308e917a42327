// Detects a project that still has its former name. On Windows, release 0.5.0 named a project after its whole path, so
// under its right name it would start without its data.

import { formerProjectName, type ProjectInput } from "../../compose/spec/load.ts"
import { scope } from "../../core/model/stack.ts"
import * as api from "../api/index.ts"
import type { Caller } from "../caller.ts"
import { CliError } from "../errors.ts"
import { stackFilter } from "../release/namespace.ts"
import { volumesIfKnown } from "../volumes.ts"
import { existingProject } from "./open.ts"

/** Throws CliError if the user has not named the project, and it exists under its former name. */
export async function checkFormerName(
  caller: Pick<Caller, "engine">,
  input: ProjectInput,
  name: string,
): Promise<void> {
  const former = formerProjectName(input)
  if (former === undefined || !(await exists(caller, former))) return

  throw new CliError(
    `this project has services or volumes under the name ${former}, which an earlier Drydock made from its path.\n` +
      `To keep them, add 'name: ${former}' to the compose file. To use the project ${name} without that data, pass -p ${name}.`,
  )
}

async function exists(caller: Pick<Caller, "engine">, name: string): Promise<boolean> {
  const { services, volumes } = await existingProject(caller, name)
  if (services.size > 0 || volumes.size > 0) return true

  if (!(await api.getInfo(caller.engine)).Swarm?.ControlAvailable) return false
  if ((await api.listServices(caller.engine, { filters: [stackFilter(name)] })).length > 0) return true

  const { Volumes = [] } = (await volumesIfKnown(caller)) ?? {}
  return Volumes.some(({ Name, Stack }) => Stack === name || Name.startsWith(scope(name, "")))
}
