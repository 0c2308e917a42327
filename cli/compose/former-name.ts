// On Windows, release 0.5.0 named a project after its whole path. Under its right name, it would start without its data.
import * as api from "../../client/api/index.ts"
import { existingProject } from "../../client/compose/open.ts"
import { CliError } from "../../client/errors.ts"
import { formerProjectName, type ProjectInput } from "../../compose/spec/load.ts"
import { scope } from "../../core/model/stack.ts"
import type { Cli } from "../cli.ts"
import { stackFilter } from "../stack/namespace.ts"
import { volumesIfKnown } from "../volume/cluster.ts"

/** Throws CliError if the user has not named the project, and it exists under its former name. */
export async function checkFormerName(cli: Cli, input: ProjectInput, name: string): Promise<void> {
  const former = formerProjectName(input)
  if (former === undefined || !(await exists(cli, former))) return

  throw new CliError(
    `this project has services or volumes under the name ${former}, which an earlier Drydock made from its path.\n` +
      `To keep them, add 'name: ${former}' to the compose file. To use the project ${name} without that data, pass -p ${name}.`,
  )
}

async function exists(cli: Cli, name: string): Promise<boolean> {
  const { services, volumes } = await existingProject(cli, name)
  if (services.size > 0 || volumes.size > 0) return true

  if (!(await api.getInfo(cli.engine)).Swarm?.ControlAvailable) return false
  if ((await api.listServices(cli.engine, { filters: [stackFilter(name)] })).length > 0) return true

  const { Volumes = [] } = (await volumesIfKnown(cli)) ?? {}
  return Volumes.some(({ Name, Stack }) => Stack === name || Name.startsWith(scope(name, "")))
}
