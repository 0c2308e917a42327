import type { StackSpecs } from "../compose/index.ts"
import type { ServiceSpec } from "../core/model/service.ts"
import { shownChange } from "../nodes/diagnosis/redacted-specs.ts"
import type { ShownStep, WantedStack } from "../nodes/protocol/release.ts"

/** A converted stack as the planner takes it. */
export const wantedStack = (specs: StackSpecs): WantedStack => ({
  Name: specs.namespace,
  Networks: specs.networks.map(({ body }) => body),
  ExternalNetworks: specs.externalNetworks,
  Secrets: specs.secrets,
  Configs: specs.configs,
  Services: specs.services,
  ...(specs.skipped && { Skipped: specs.skipped }),
  ...(specs.retired && { Retired: specs.retired }),
  ...(specs.checkout && { Checkout: specs.checkout }),
  ...(specs.leavesCheckout && { LeavesCheckout: true }),
})

/**
 * A step as previews show it; nothing for an object that is left alone. `specs` are the stack's present and wanted
 * services, whose secrets are hidden.
 */
export function previewLines(
  { Action, Kind, Name, Changes = [] }: ShownStep,
  specs: ReadonlyArray<ServiceSpec>,
): ReadonlyArray<string> {
  const own = specs.filter((spec) => spec.Name === Name)
  const changes = Changes.map((change) => `    ${change.path}: ${shownChange(change, own, "nothing")}`)
  switch (Action) {
    case "create":
      return [`+ ${Kind} ${Name} is created`]
    case "remove":
      return [`- ${Kind} ${Name} is removed`]
    case "update":
      return [`~ ${Kind} ${Name} ${Kind === "service" ? "is updated" : "gets other labels"}`, ...changes]
    case "replace":
      return [`~ ${Kind} ${Name} is removed and created again`, ...changes]
    case "retry":
      return [`${Kind} ${Name} is unchanged, and is tried again`]
    case "keep":
      return []
  }
}
