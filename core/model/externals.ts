import { referencesOf } from "./reference-ids.ts"
import type { ServiceSpec } from "./service.ts"

/** An object that a stack uses but does not create. Its file calls it external. */
export interface External {
  readonly kind: "network" | "secret" | "config"
  readonly name: string
}

/** The parts of a stack that show what it expects of its cluster. */
interface Stack {
  readonly services: ReadonlyArray<ServiceSpec>
  readonly externalNetworks: ReadonlyArray<string>
  readonly secrets: ReadonlyArray<{ readonly Name: string }>
  readonly configs: ReadonlyArray<{ readonly Name: string }>
}

/** A stack's external networks, secrets and configs, in that order, each once. A swarm creates missing volumes itself. */
export function externalsOf(stack: Stack): ReadonlyArray<External> {
  const references = stack.services.flatMap(referencesOf)
  const files = (["secret", "config"] as const).flatMap((kind) => {
    const used = new Set(references.flatMap((reference) => (reference.kind === kind ? reference.name : [])))
    for (const { Name } of stack[`${kind}s`]) used.delete(Name)
    return [...used].map((name): External => ({ kind, name }))
  })
  return [...stack.externalNetworks.map((name): External => ({ kind: "network", name })), ...files]
}
