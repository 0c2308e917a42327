import * as api from "../../client/api/index.ts"
import { CliError } from "../../client/errors.ts"
import { volumesIfKnown } from "../../client/volumes.ts"
import { volumeLabel } from "../../core/model/labels/volume-labels.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { shownLine } from "../../core/shown-text.ts"
import { unlabelledClaims } from "../../scheduler/data/moves.ts"
import { constraintsOf, nodeMatches } from "../../scheduler/placement/constraint.ts"
import type { Cli } from "../cli.ts"
import { listed } from "../watch/words.ts"

/**
 * One line about the volumes of newly created services that a drain or a lost node would leave behind. Empty if there
 * are none, if the cluster would not honour the label or protects volumes by default, or if a request fails. A later
 * deploy of the same services says nothing.
 */
export async function volumesAtRisk(
  cli: Cli,
  created: ReadonlyArray<ServiceSpec>,
  all: ReadonlyArray<ServiceSpec>,
): Promise<string> {
  const candidates = created.filter((spec) => unlabelledClaims(spec, all).length > 0)
  if (candidates.length === 0) return ""
  try {
    const known = await volumesIfKnown(cli)
    if (known?.Default !== "per-node") return ""
    const nodes = await api.listNodes(cli.engine)
    const isSafe = (name: string) => known.Volumes.some(({ Name, Policy }) => Name === name && Policy !== "per-node")
    const names = candidates
      .filter(({ TaskTemplate }) => nodes.filter((node) => nodeMatches(constraintsOf(TaskTemplate), node)).length > 1)
      .flatMap((spec) => unlabelledClaims(spec, all))
      .flatMap(({ name, mount }) => (isSafe(name) ? [] : [mount.Source ?? name]))
    if (names.length === 0) return ""
    const unique = [...new Set(names)]
    const risk = `A task that moves to another node starts with ${unique.length === 1 ? "an empty volume" : "empty volumes"} ${listed(unique)}`
    return `${shownLine(risk)}. To keep it with its data, add the label ${volumeLabel}=follow under deploy.labels\n`
  } catch (error) {
    // The stack is deployed, and this is only advice.
    if (error instanceof CliError) return ""
    throw error
  }
}
