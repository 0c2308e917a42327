import type { Repair } from "../../../nodes/protocol/problem.ts"
import type { DryRunLine } from "../dry-run.ts"
import type { ResourceView } from "./views.ts"

export type Availability = "active" | "pause" | "drain"
export type Role = "manager" | "worker"

/** A change of the cluster that is confirmed with its dry run. `id` and `name` are those of its object. */
export type Change = { readonly id: string; readonly name: string } & (
  | { readonly type: "availability"; readonly to: Availability }
  | { readonly type: "role"; readonly to: Role }
  | { readonly type: "repair"; readonly repair: Repair }
  | { readonly type: "restart" }
  | { readonly type: "kill" }
  | { readonly type: "image"; readonly image: string }
  | { readonly type: "rollback" }
  | { readonly type: "stack rollback"; readonly to: number | undefined }
  | { readonly type: "remove"; readonly kind: "services" | "nodes" }
  /** `usedBy` has names of services. `node` is where a volume or a local network is. */
  | {
      readonly type: "remove resource"
      readonly kind: ResourceView
      readonly usedBy: ReadonlyArray<string>
      readonly node: string | undefined
    }
)

/** What a change would do. If it is refused, the lines say why, and it cannot be confirmed. */
export interface DryRun {
  readonly lines: ReadonlyArray<DryRunLine>
  readonly isRefused: boolean
}

const availabilityWords = {
  drain: ["Drain", "drained"],
  pause: ["Pause", "paused"],
  active: ["Activate", "active"],
} as const

/** The question before a change, and the message after it. */
export function wordsFor(change: Change): { readonly question: string; readonly done: string } {
  const { name } = change
  switch (change.type) {
    case "availability": {
      const [verb, state] = availabilityWords[change.to]
      return { question: `${verb} ${name}?`, done: `${name} is now ${state}` }
    }
    case "role":
      return {
        question: `${change.to === "manager" ? "Promote" : "Demote"} ${name}?`,
        done: `${name} becomes a ${change.to}`,
      }
    case "repair":
      return { question: change.repair.Command, done: `sent: ${change.repair.Command}` }
    case "restart":
      return { question: `Restart all tasks of ${name}?`, done: `restarting ${name}` }
    case "kill":
      return { question: `Kill ${name}?`, done: `killed ${name}` }
    case "image":
      return { question: `Update ${name} to ${change.image}?`, done: `updating ${name} to ${change.image}` }
    case "stack rollback":
    case "rollback":
      return { question: `Roll back ${name}?`, done: `rolling back ${name}` }
    case "remove":
    case "remove resource": {
      const noun = change.kind.slice(0, -1)
      return { question: `Remove ${noun} ${name}?`, done: `removed ${noun} ${name}` }
    }
  }
}
