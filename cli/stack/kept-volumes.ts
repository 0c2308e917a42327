import { CliError } from "../../client/errors.ts"
import { adviceOf } from "../../client/tasks/output.ts"
import { volumesIfKnown } from "../../client/volumes.ts"
import { needsItsData } from "../../core/model/data/servers.ts"
import { volumeLabel } from "../../core/model/labels/volume-labels.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { impliedClaims } from "../../scheduler/data/moves.ts"
import type { Cli } from "../cli.ts"
import { listed } from "../watch/words.ts"

/**
 * One line about the volumes that newly created services will stay with, although no label asks for that. Empty if there
 * are none, if the cluster does not keep them by itself, or if a request fails. A later deploy says nothing.
 */
export async function keptVolumesLine(
  cli: Cli,
  created: ReadonlyArray<ServiceSpec>,
  all: ReadonlyArray<ServiceSpec>,
): Promise<string> {
  const claims = created.flatMap((spec) => impliedClaims(spec, all))
  if (claims.length === 0) return ""
  try {
    const known = await volumesIfKnown(cli)
    if (!known?.IsImplied) return ""
    const isDecided = (name: string) => known.Volumes.some(({ Name, IsImplied }) => Name === name && !IsImplied)
    const names = [...new Set(claims.flatMap(({ name, mount }) => (isDecided(name) ? [] : (mount.Source ?? name))))]
    if (names.length === 0) return ""
    const fact = `Keeping ${names.length === 1 ? "volume" : "volumes"} ${listed(names)}: a drain moves the data, and a task waits if its node is lost`
    const optOut = `. For a cache that may start empty on another node, add the label ${volumeLabel}=per-node under deploy.labels`
    const mayBeCache = created.some((spec) => impliedClaims(spec, all).length > 0 && !needsItsData(spec))
    return adviceOf([mayBeCache ? fact + optOut : fact])
  } catch (error) {
    // The stack is deployed, and this is only advice.
    if (error instanceof CliError) return ""
    throw error
  }
}
