import type { DroppedKey } from "../../compose/convert/project/target.ts"
import type { StackSpecs } from "../../compose/convert.ts"
import type { LoadedStack } from "../../compose/load.ts"
import { silentKeys } from "../../compose/properties.ts"
import { describeRemedy } from "../../compose/spec-support.ts"
import { descope } from "../../core/model/stack.ts"

const accessKeys = ["devices", "ipc", "network_mode", "pid", "privileged", "shm_size", "userns_mode"] as const

/**
 * Keys that are reported elsewhere. All of `build` is reported as ignored, and the conversion honours or reports each
 * `tmpfs`.
 */
const namedElsewhere = ["build.shm_size", "tmpfs"]

const noFixedAddress = "a task has no fixed address, so use the service's name"

const reasons: Readonly<Record<string, string>> = {
  depends_on: "services start in any order. To honour it, pass '--compat spec'",
  "networks.ipv4_address": noFixedAddress,
  "networks.ipv6_address": noFixedAddress,
}

/** The keys of a stack file that Docker ignores without a warning, each with a reason to print. */
export function silentlyIgnored({ documents, source }: LoadedStack): ReadonlyArray<DroppedKey> {
  if (source !== undefined) return []
  return silentKeys(documents)
    .filter(({ key }) => !namedElsewhere.includes(key))
    .map((entry) => ({ ...entry, reason: reasons[entry.key] ?? "it needs --compat spec" }))
}

/** Lists the keys that a failed service was deployed without. The warnings about them have scrolled away by then. */
export function describeIgnoredKeys(loaded: LoadedStack, specs: StackSpecs, name: string): ReadonlyArray<string> {
  const service = descope(specs.namespace, name)
  const config = loaded.config.services.get(service)
  const ignored = accessKeys
    .filter((key) => config?.[key] && loaded.ignored.unsupported.includes(key))
    .map((key) => ({ key, reason: `it ${describeRemedy(key, config?.[key])}` }))
  const dropped = specs.dropped?.filter((entry) => entry.service === service) ?? []

  return [...ignored, ...dropped].map(({ key, reason }) => `  Its key ${key} was ignored: ${reason}`)
}
