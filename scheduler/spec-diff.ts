import { explicitMembers, type ServiceSpec } from "../core/model/service.ts"
import { createHash } from "../core/platform/crypto.ts"

/** A value that a deploy would change; `undefined` if it does not exist. */
export interface Change {
  readonly path: string
  readonly before: unknown
  readonly after: unknown
  /** Whether tasks with the old value are replaced. */
  readonly restarts: boolean
}

type Plain = { readonly [key: string]: unknown }

const isPlain = (value: unknown): value is Plain => typeof value === "object" && value !== null && !Array.isArray(value)

/** The engine's defaults: a spec with one of them equals a spec without. */
const defaults: Readonly<Record<string, unknown>> = {
  "Mode.Replicated.Replicas": 1,
  "EndpointSpec.Mode": "vip",
  "TaskTemplate.ContainerSpec.Isolation": "default",
  "TaskTemplate.ContainerSpec.StopGracePeriod": 10e9,
  "TaskTemplate.Runtime": "container",
  "TaskTemplate.RestartPolicy.Condition": "any",
  "TaskTemplate.RestartPolicy.Delay": 5e9,
  "UpdateConfig.Parallelism": 1,
  "UpdateConfig.FailureAction": "pause",
  "UpdateConfig.Order": "stop-first",
  "UpdateConfig.Monitor": 5e9,
  "RollbackConfig.Parallelism": 1,
  "RollbackConfig.FailureAction": "pause",
  "RollbackConfig.Order": "stop-first",
  "RollbackConfig.Monitor": 5e9,
}

/**
 * The paths that no compose file sets: the IDs behind names, what a registry has reported and the login for it, and
 * forced updates.
 */
const ignored =
  /^TaskTemplate\.(ForceUpdate|Placement\.Platforms|ContainerSpec\.(PullOptions|(Secret|Config)s\.\d+\.(Secret|Config)ID))$/

/** The path of a field that Docker's swarm does not store, and that has no effect on Linux. */
const unstored = /\.Mounts\.\d+\.Consistency$/

/** Mappings whose keys are the user's. An entry counts there even if its value is empty. */
const userKeys = /(^|\.)(Labels|Options|DriverOpts|Sysctls)$/

const isEmpty = (value: unknown): boolean =>
  value === undefined ||
  value === null ||
  value === "" ||
  value === false ||
  value === 0 ||
  (Array.isArray(value) && value.length === 0) ||
  (isPlain(value) && Object.keys(value).length === 0)

const under = (path: string, key: string): string => (path === "" ? key : `${path}.${key}`)

/** Normalizes a spec for comparison: removes empty values, defaults, and the fields that are not compared. */
const normal = (value: unknown, path: string): unknown => {
  if (ignored.test(path) || unstored.test(path)) return undefined
  if (Array.isArray(value)) return value.map((item, index) => normal(item, under(path, String(index))))
  if (!isPlain(value)) return value === defaults[path] ? undefined : value
  if (userKeys.test(path)) return value
  const fields = Object.entries(value).flatMap(([key, inner]) => {
    const at = under(path, key)
    const kept = normal(inner, at)
    // Some zeros are not the default, and the mode has a meaning even if it is empty.
    const meant =
      kept === 0 || kept === false ? explicitMembers.has(key) || key === "Parallelism" : /^Mode\.\w+$/.test(at)
    return isEmpty(kept) && !(meant && kept !== undefined) ? [] : [[key, kept] as const]
  })
  return Object.fromEntries(fields)
}

/** The key that identifies an item of an unordered list, such as a mount's target. Undefined for other items. */
const keyOf = (item: unknown): string | undefined => {
  if (typeof item === "string") return undefined
  if (!isPlain(item)) return undefined
  const file = isPlain(item.File) ? item.File.Name : undefined
  const key = item.Target ?? file ?? item.SecretName ?? item.ConfigName ?? item.TargetPort
  return key === undefined ? undefined : `${String(key)}${item.Protocol === undefined ? "" : `/${item.Protocol}`}`
}

/** `K=V` entries as a mapping. */
const byName = (list: ReadonlyArray<unknown>): Plain =>
  Object.fromEntries(
    list.map((entry) => {
      const text = String(entry)
      const cut = text.indexOf("=")
      return cut < 0 ? [text, null] : [text.slice(0, cut), text.slice(cut + 1)]
    }),
  )

const asMapping = (list: ReadonlyArray<unknown>, path: string): Plain | undefined => {
  if (/\.Env$/.test(path)) return byName(list)
  const keys = list.map(keyOf)
  // A list with duplicate keys stays a list: two published ports may have the same target.
  return keys.includes(undefined) || new Set(keys).size < keys.length
    ? undefined
    : Object.fromEntries(list.map((item, i) => [`[${keys[i]}]`, item]))
}

/** JSON that does not depend on the order of members. */
const sortedJson = (value: unknown): string =>
  JSON.stringify(value, (_, inner: unknown) =>
    isPlain(inner) ? Object.fromEntries(Object.entries(inner).sort(([a], [b]) => (a < b ? -1 : 1))) : inner,
  )

const restarting = (path: string): boolean => path.startsWith("TaskTemplate") || path.startsWith("EndpointSpec")

const compare = (before: unknown, after: unknown, path: string): ReadonlyArray<Change> => {
  if (JSON.stringify(before) === JSON.stringify(after)) return []
  if (isPlain(before) && isPlain(after)) {
    const keys = [...new Set([...Object.keys(before), ...Object.keys(after)])].sort()
    return keys.flatMap((key) => compare(before[key], after[key], under(path, key)))
  }
  if (Array.isArray(before) || Array.isArray(after)) {
    const old = asMapping(Array.isArray(before) ? before : [], path)
    const desired = asMapping(Array.isArray(after) ? after : [], path)
    if (old !== undefined && desired !== undefined) return compare(old, desired, path)
  }
  if (sortedJson(before) === sortedJson(after)) return []
  return [{ path, before: before ?? defaults[path], after: after ?? defaults[path], restarts: restarting(path) }]
}

/** Replaces the IDs of a spec's networks with their names, as files have them, and sorts them. */
const withNetworkNames = (spec: ServiceSpec, nameOf: (id: string) => string): ServiceSpec => {
  const networks = spec.TaskTemplate.Networks
  if (networks === undefined) return spec
  const Networks = networks
    .map((network) => ({ ...network, Target: nameOf(network.Target ?? "") }))
    .sort((a, b) => (a.Target < b.Target ? -1 : 1))
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, Networks } }
}

/** Differences between two service specs, sorted by path. */
export const diffSpecs = (
  present: ServiceSpec,
  desired: ServiceSpec,
  networkName: (id: string) => string,
): ReadonlyArray<Change> =>
  compare(normal(withNetworkNames(present, networkName), ""), normal(withNetworkNames(desired, networkName), ""), "")

/** A digest of a spec, which is the same whether the spec comes from the store or from the Engine API. */
export const specDigest = (spec: ServiceSpec): string =>
  createHash("sha256")
    .update(sortedJson(normal(spec, "")))
    .digest("hex")
    .slice(0, 16)
