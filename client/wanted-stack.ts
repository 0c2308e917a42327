import type { StackSpecs } from "../compose/index.ts"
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

/** A step as previews show it; nothing for an object that is left alone. */
export function previewLines({ Action, Kind, Name, Changes = [] }: ShownStep): ReadonlyArray<string> {
  const shown = (value: unknown): string => (value === undefined ? "nothing" : JSON.stringify(value))
  const changes = Changes.map(({ path, before, after }) => `    ${path}: ${shown(before)} -> ${shown(after)}`)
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
