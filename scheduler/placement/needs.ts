import { isLasting, isMet, type Need, needsOf } from "../../core/model/labels/values/needs.ts"
import { offerOf } from "../../core/model/labels/values/offer.ts"
import type { Node } from "../../core/model/node.ts"
import type { TaskSpec } from "../../core/model/task-spec.ts"

/** The needs of a task's container keys and hooks that a node does not meet. */
export const unmetNeeds = (needs: ReadonlyArray<Need>, node: Node | undefined): ReadonlyArray<Need> =>
  needs.length === 0 || node === undefined ? needs : needs.filter((need) => !isMet(need, offerOf(node.Description)))

/** Whether a node has and allows all that a new task needs. */
export const meetsNeeds = (spec: TaskSpec, node: Node): boolean => unmetNeeds(needsOf(spec), node).length === 0

/** Whether a node may keep a task that it already has. */
export const mayKeepTask = (spec: TaskSpec | undefined, node: Node): boolean =>
  !unmetNeeds(needsOf(spec), node).some(isLasting)

export type NeedGroup = "release" | "permission" | "hardware"

/** The group of a need. Each group has its own filter, because each has a different remedy. */
export function groupOf({ kind }: Need): NeedGroup {
  if (kind === "feature") return "release"
  return kind === "allowance" ? "permission" : "hardware"
}

export const unmetIn = (group: string, needs: ReadonlyArray<Need>, node: Node | undefined): ReadonlyArray<Need> =>
  unmetNeeds(needs, node).filter((need) => groupOf(need) === group)
