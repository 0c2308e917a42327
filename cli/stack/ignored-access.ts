import type { StackSpecs } from "../../compose/convert.ts"
import type { LoadedStack } from "../../compose/load.ts"
import { descope } from "../../core/model/stack.ts"

const accessKeys = ["devices", "ipc", "network_mode", "pid", "privileged", "shm_size", "userns_mode"] as const

/** What a failed service was deployed without. The warnings about it have scrolled away by then. */
export function describeIgnoredKeys(loaded: LoadedStack, specs: StackSpecs, name: string): ReadonlyArray<string> {
  const service = descope(specs.namespace, name)
  const config = loaded.config.services.get(service)
  const ignored = accessKeys
    .filter((key) => config?.[key] && loaded.ignored.unsupported.includes(key))
    .map((key) => ({ key, reason: "it needs --compat spec" }))
  const dropped = specs.dropped?.filter((entry) => entry.service === service) ?? []

  return [...ignored, ...dropped].map(({ key, reason }) => `  Its key ${key} was ignored: ${reason}`)
}
