/** Linux capabilities that a container has in addition to, or without, the default ones. */
export interface Capabilities {
  readonly add: ReadonlyArray<string>
  readonly drop: ReadonlyArray<string>
}

const all = "ALL"
const reset = "RESET"

/** Normalizes a capability's name: "chown" and "cap_chown" both become CAP_CHOWN. */
export function capabilityName(name: string): string {
  const upper = name.trim().toUpperCase()
  return upper === all || upper === reset || upper.startsWith("CAP_") ? upper : `CAP_${upper}`
}

/**
 * Normalizes and sorts both lists of capabilities. Adding wins over dropping, and ALL replaces everything else in its
 * list.
 */
export function effectiveCapabilities({ add, drop }: Capabilities): Capabilities {
  const added = setOf(add)
  return { add: [...added].sort(), drop: [...setOf(drop)].filter((name) => !added.has(name)).sort() }
}

/**
 * Applies a service update to the lists of capabilities. A capability that is in the opposite list is only removed
 * there, so that it has the default again. RESET clears a list first. Source: docker/cli command/service/update.go
 * updateCapabilities.
 */
export function updateCapabilities(present: Capabilities, change: Capabilities): Capabilities {
  const added = new Set(change.add.map(capabilityName))
  const dropped = new Set(change.drop.map(capabilityName))
  const add = new Set(added.has(reset) ? [] : present.add)
  const drop = new Set(dropped.has(reset) ? [] : present.drop)
  for (const name of added) if (!drop.delete(name)) add.add(name)
  for (const name of dropped) if (!added.has(name) && !add.delete(name)) drop.add(name)
  return effectiveCapabilities({ add: [...add], drop: [...drop] })
}

function setOf(names: ReadonlyArray<string>): ReadonlySet<string> {
  const found = new Set(names.map(capabilityName).filter((name) => name !== reset))
  return found.has(all) ? new Set([all]) : found
}
