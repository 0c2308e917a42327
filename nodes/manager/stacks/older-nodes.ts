import { releaseFor, supports } from "../../../core/model/features.ts"
import { nodeName } from "../../../core/model/node.ts"
import type { Reader } from "../../../core/store/reader.ts"
import { constraintsOf, nodeMatches } from "../../../scheduler/placement/constraint.ts"
import { hasCompressedLayers } from "../../../scheduler/placement/request.ts"
import { changesStack } from "../../protocol/release.ts"
import { hasRegistered } from "../cluster-format.ts"
import type { Step } from "./steps.ts"

/**
 * Names the nodes that are too old for the images of a rollback. This is only a warning: such a node runs the image if
 * it still has it, or if its engine has the classic image store, and the leader knows neither.
 */
export function olderNodeWarnings(reader: Reader, steps: ReadonlyArray<Step>): ReadonlyArray<string> {
  const older = [...reader.all("nodes")].filter(
    (node) => hasRegistered(node) && node.Spec.Availability !== "drain" && !supports(node, "compressed-layers"),
  )
  return steps.filter(changesStack).flatMap((step) => {
    if (step.Kind !== "service" || step.Action === "remove") return []
    const { TaskTemplate } = step.Spec
    if (!hasCompressedLayers(reader, TaskTemplate)) return []

    const constraints = constraintsOf(TaskTemplate)
    const names = older
      .filter((node) => nodeMatches(constraints, node))
      .map(nodeName)
      .sort()
      .join(", ")
    if (names === "") return []
    const reason = `its image has gzip layers, which need ${releaseFor("compressed-layers")}`
    return `Warning: service ${step.Name} may not roll back on ${names}: ${reason}. Upgrade or drain ${names}, or deploy the earlier source again`
  })
}
