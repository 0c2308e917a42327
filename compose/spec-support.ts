// Decides what `--compat spec` does with a service's key, so that the option is recommended only where it helps.
import { service } from "./keys/service.ts"

/**
 * Whether `--compat spec` honours, ignores or refuses a key, on any cluster. Without a value, the key alone decides.
 */
export function supportInSpec(key: string, value?: unknown): "honoured" | "ignored" | "refused" {
  const { spec, ignored, deprecated } = service.attributes.inner?.[key]?.attributes ?? {}
  const isShared = typeof value === "string" && /^(service|container):/.test(value)
  if (spec === undefined || key === "storage_opt" || (key === "network_mode" && isShared)) return "refused"
  const isDropped = key === "network_mode" ? value === "bridge" : isShared && (key === "ipc" || key === "pid")
  return isDropped || ignored?.spec || deprecated ? "ignored" : "honoured"
}

/** The remedy for a key that a plain stack ignores, worded to follow "it" or the value. */
export const describeRemedy = (key: string, value: unknown): string =>
  supportInSpec(key, value) === "honoured" ? "needs --compat spec" : "is not supported in any stack"

export const isStackKey = (key: string): boolean => service.attributes.inner?.[key]?.attributes.stack !== undefined
