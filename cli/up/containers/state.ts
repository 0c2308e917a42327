import { join } from "node:path"
import * as Schema from "effect/Schema"
import { containersFile } from "../../../client/connection/up-folder.ts"
import type { ClusterId } from "../../../client/container-nodes/objects.ts"
import { CliError } from "../../../client/errors.ts"
import { drydockVersion } from "../../../core/version.ts"
import { PrivateFileError, readPrivateFile, writePrivateFile } from "../../../nodes/daemon/files/private-file.ts"
import { State, type StateFolder } from "../state.ts"

/**
 * The state of a cluster in containers. It has a file of its own, because the `down` of Drydock 0.7.0 would delete the
 * folder and leave the containers.
 */
const ContainerState = Schema.Struct({
  ...State.fields,
  id: Schema.NonEmptyString,
  /** The base image of the nodes, if the user has named one. */
  baseImage: Schema.optionalKey(Schema.String),
})
export interface ContainerState extends Schema.Schema.Type<typeof ContainerState> {}

export const clusterOf = ({ id }: ContainerState): ClusterId => ({ owner: "up", id })

export function readContainerState({ path }: StateFolder): ContainerState | undefined {
  try {
    const advice = `Remove the containers, volumes and network with the label drydock.up, and then ${path}`
    return readPrivateFile(join(path, containersFile), { format: 1, schema: ContainerState }, advice)
  } catch (error) {
    throw error instanceof PrivateFileError ? new CliError(error.message) : error
  }
}

export const writeContainerState = ({ path }: StateFolder, state: ContainerState): void =>
  writePrivateFile(join(path, containersFile), `${JSON.stringify({ ...state, release: drydockVersion }, null, 2)}\n`)
