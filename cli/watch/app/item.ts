import type { Task } from "../../../core/model/task.ts"
import type { Problem } from "../../../nodes/protocol/problem.ts"
import type { StatusEvent } from "../../../nodes/protocol/status.ts"
import type { ManagerRow } from "../cluster-view.ts"
import type { NodeRow } from "../node-rows.ts"
import type { ReleaseRow } from "../releases.ts"
import type { ServiceRow } from "../services.ts"
import type { ResourceRow } from "./resource-rows.ts"

/** A row of the focused list, with the text that filters search. */
export type Item = { readonly isFaulty?: boolean } & (
  | { readonly type: "problem"; readonly id: string; readonly words: string; readonly problem: Problem }
  | { readonly type: "node"; readonly id: string; readonly words: string; readonly node: NodeRow }
  | { readonly type: "manager"; readonly id: string; readonly words: string; readonly manager: ManagerRow }
  | { readonly type: "service"; readonly id: string; readonly words: string; readonly service: ServiceRow }
  | {
      readonly type: "task"
      readonly id: string
      readonly words: string
      readonly searchedId: string
      readonly task: Task
      readonly name: string
      readonly host: string
      /** The task's state. It is "lost" on a node that is down, which cannot report that its tasks have stopped. */
      readonly state: string
    }
  | { readonly type: "event"; readonly id: string; readonly words: string; readonly event: StatusEvent }
  | { readonly type: "resource"; readonly id: string; readonly words: string; readonly resource: ResourceRow }
  | { readonly type: "release"; readonly id: string; readonly words: string; readonly release: ReleaseRow }
  | { readonly type: "line"; readonly id: string; readonly words: string }
)
