import { type ApiError, apiError } from "../../../core/errors.ts"
import { hasLabels, isOneOf, unknownFilter, valuesOf } from "./filters.ts"
import type { Filters } from "./request.ts"

const accepted = ["driver", "type", "name", "id", "label", "scope", "dangling", "idOrName", "partial-id"]

export function networkFilterError(filters: Filters): ApiError | undefined {
  const unknown = unknownFilter(filters, accepted)
  if (unknown) return unknown
  const wrong = valuesOf(filters, "type").find((type) => type !== "builtin" && type !== "custom")
  if (wrong !== undefined) return apiError(500, `invalid filter: 'type'='${wrong}'`)
  const isTruth = valuesOf(filters, "dangling").every((one) => ["true", "1", "false", "0"].includes(one))
  const text = `invalid value for filter 'dangling', must be "true" (or "1"), or "false" (or "0")`
  return isTruth ? undefined : apiError(400, text)
}

/** Properties of a network that filters use, for both swarm and local networks. */
export interface FilterableNetwork {
  readonly Name: string
  readonly Id: string
  readonly Driver: string
  readonly Scope: string
  readonly Labels?: Readonly<Record<string, string>> | null
}

/**
 * Whether a swarm network matches. Unlike local networks, names must match as a whole (moby
 * daemon/cluster/networks.go).
 */
export const swarmNetworkMatches = (network: FilterableNetwork, filters: Filters): boolean =>
  isOneOf(network.Name, valuesOf(filters, "name")) && networkMatches(network, filters)

/** Whether a local network matches. Names and IDs may match anywhere in the text. */
export function networkMatches(network: FilterableNetwork, filters: Filters): boolean {
  const type = isBuiltin(network.Name) ? "builtin" : "custom"
  return (
    isOneOf(network.Driver, valuesOf(filters, "driver")) &&
    isOneOf(network.Scope, valuesOf(filters, "scope")) &&
    isOneOf(type, valuesOf(filters, "type")) &&
    holdsOne(network.Name, valuesOf(filters, "name")) &&
    holdsOne(network.Id, [...valuesOf(filters, "id"), ...valuesOf(filters, "partial-id")]) &&
    hasLabels(network.Labels ?? {}, valuesOf(filters, "label"))
  )
}

const isBuiltin = (name: string): boolean => ["bridge", "host", "none"].includes(name)

const holdsOne = (text: string, patterns: ReadonlyArray<string>): boolean =>
  patterns.length === 0 || patterns.some((pattern) => holds(text, pattern))

/**
 * Whether a text matches a filter's pattern. Docker accepts a regular expression. Only its anchors are supported here,
 * because matching a client's pattern could take unbounded time.
 */
function holds(text: string, pattern: string): boolean {
  const fromStart = pattern.startsWith("^")
  const toEnd = pattern.endsWith("$")
  const plain = pattern.slice(fromStart ? 1 : 0, toEnd ? -1 : undefined)
  if (fromStart && toEnd) return text === plain
  if (fromStart) return text.startsWith(plain)
  return toEnd ? text.endsWith(plain) : text.includes(plain)
}
