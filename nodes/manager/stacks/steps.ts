import type { ApiError } from "../../../core/errors.ts"
import type { NetworkCreate } from "../../../core/model/network.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import type { Change } from "../../../scheduler/spec-diff.ts"
import type { Action, FileKind, Refusal, ShownStep, WantedFile } from "../../protocol/release.ts"

interface Named<A extends Action, K extends ShownStep["Kind"]> {
  readonly Action: A
  readonly Kind: K
  readonly Name: string
}

export type ServiceStep =
  | (Named<"create", "service"> & { readonly Spec: ServiceSpec })
  | (Named<"update" | "replace" | "retry" | "keep", "service"> & {
      readonly ID: string
      readonly Spec: ServiceSpec
      readonly Changes: ReadonlyArray<Change>
    })

export type FileStep =
  | (Named<"create", FileKind> & { readonly Spec: WantedFile })
  | (Named<"update" | "keep", FileKind> & { readonly ID: string; readonly Spec: WantedFile })

/** A step of a deploy. Specs refer to networks, secrets and configs by name, since these may not exist yet. */
export type Step =
  | (Named<"create", "network"> & { readonly Spec: NetworkCreate })
  | (Named<"remove", "service" | FileKind> & { readonly ID: string })
  | FileStep
  | ServiceStep

/** What the parts of the planner report besides their steps. */
export interface Remarks {
  readonly Unapplied: Array<string>
  readonly Warnings: Array<string>
  readonly Refusals: Array<Refusal>
}

export const servicesWith = (steps: ReadonlyArray<Step>, ...actions: ReadonlyArray<Action>): ReadonlyArray<string> =>
  steps.filter(({ Kind, Action }) => Kind === "service" && actions.includes(Action)).map(({ Name }) => Name)

/** A step without its spec, which may hold secrets. */
export const shownStep = ({ Action, Kind, Name, ID }: ShownStep): ShownStep => ({
  Action,
  Kind,
  Name,
  ...(ID !== undefined && { ID }),
})

export const previewedStep = (step: Step): ShownStep => ({
  ...shownStep(step),
  ...("Changes" in step && { Changes: step.Changes }),
  ...(step.Action === "create" && step.Kind !== "service" && { Labels: step.Spec.Labels ?? {} }),
})

/** How docker begins the message about a request that failed. */
export const failedTo = ({ Action, Kind, Name }: ShownStep): string =>
  `failed to ${Action === "create" || Action === "remove" ? Action : "update"} ${Kind} ${Name}`

export const refusalOf = (step: ShownStep, error: ApiError, hint?: string): Refusal => ({
  Message: `${failedTo(step)}: Error response from daemon: ${error.message}${hint ? `\n  hint: ${hint}` : ""}`,
  Step: shownStep(step),
  Error: error,
})
