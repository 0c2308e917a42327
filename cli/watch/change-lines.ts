// The lines of a confirmation that say what a change does to a service's spec, or to the managers' quorum.

import * as api from "../../client/api/index.ts"
import type { Engine } from "../../client/engine-client.ts"
import { counted } from "../../core/counted.ts"
import type { Role } from "../../core/model/node.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { shownChange } from "../../nodes/diagnosis/redacted-specs.ts"
import { diffSpecs } from "../../scheduler/spec-diff.ts"
import type { DryRunLine } from "./dry-run.ts"
import { withoutDigest } from "./words.ts"

/** How many managers the cluster could lose once a node has another role. */
export async function quorumAfter(
  engine: Engine,
  { id, to }: { readonly id: string; readonly to: Role },
): Promise<ReadonlyArray<DryRunLine>> {
  const managers = (await api.listNodes(engine)).filter(({ ID, Spec }) => (ID === id ? to : Spec.Role) === "manager")
  const up = managers.filter(({ Status, ManagerStatus }) =>
    ManagerStatus ? ManagerStatus.Reachability === "reachable" : Status.State === "ready",
  )
  const spare = up.length - Math.floor(managers.length / 2) - 1
  const size = counted(managers.length, "manager")
  if (spare > 0) return [`With ${size}, the cluster would survive the loss of ${spare}.`]
  return [{ warning: `with ${size} (${up.length} up), the cluster would not survive the loss of one.` }]
}

/** A line for each field in which two specs differ, without the values of secrets. */
export function differences(before: ServiceSpec, after: ServiceSpec): ReadonlyArray<string> {
  // The image is compared separately, because `diffSpecs` serves `stack diff` and takes the image from the stack's
  // label.
  const others = diffSpecs(before, after, (id) => id).filter(({ path }) => !path.endsWith("ContainerSpec.Image"))
  return [
    ...imageDifference(before.TaskTemplate.ContainerSpec?.Image, after.TaskTemplate.ContainerSpec?.Image),
    ...others.map(
      (change) =>
        `${change.path.replace(/^TaskTemplate\.(ContainerSpec\.)?/, "")}: ${shownChange(change, [before, after], "(none)")}`,
    ),
  ]
}

function imageDifference(before = "", after = ""): ReadonlyArray<string> {
  if (before === after) return []
  const isSameName = withoutDigest(before) === withoutDigest(after)
  return [isSameName ? `Image: ${before} -> ${after}` : `Image: ${withoutDigest(before)} -> ${withoutDigest(after)}`]
}

export const irreversible: DryRunLine = { warning: "this cannot be undone." }
