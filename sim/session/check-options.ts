import * as Result from "effect/Result"
import { atLeast } from "../../core/api-version.ts"
import { timingFrom } from "../../raft/arguments.ts"
import { isEngineVersion } from "../docker/engine/description.ts"
import type { HostSizes } from "../world/world.ts"
import type { SessionOptions } from "./session.ts"

/** The largest cluster that is accepted. */
export interface NodeLimits {
  readonly managers: number
  readonly workers: number
}

/** The limits for a file that the user has chosen, which are beyond what a simulation can hold. */
const fileLimits: NodeLimits = { managers: 1_000, workers: 100_000 }

/**
 * Checks the untrusted options of a session. Returns them, or the reason why they are invalid. `program` is the version
 * that recorded the session, which the first releases left out of their links.
 */
export function optionsOf(
  json: Readonly<Record<string, unknown>>,
  program: unknown,
  max = fileLimits,
): Result.Result<SessionOptions, string> {
  const { seed, managers, workers, start, sizes, nodes, images, orchestrator, raftLimits, raftTiming, strict } = json
  if (typeof seed !== "string" || !isCount(managers) || !isCount(workers) || !isCount(start))
    return Result.fail("the recording's first line is incomplete")
  if (seed.length > 1_000 || start > 8e15) return Result.fail("invalid seed or start time")
  if (managers > max.managers || workers > max.workers || managers + workers === 0)
    return Result.fail("invalid number of nodes")
  if (sizes !== undefined && !areSizes(sizes)) return Result.fail("invalid machine size")
  if ((nodes !== undefined && !areNodes(nodes, max)) || (images !== undefined && !areImages(images)))
    return Result.fail("invalid nodes or images")
  if (orchestrator !== undefined && !isOrchestrator(orchestrator)) return Result.fail("invalid orchestrator")
  if (raftLimits !== undefined && !areLimits(raftLimits)) return Result.fail("invalid limits")
  if (raftTiming !== undefined && !isTiming(raftTiming)) return Result.fail("invalid timeouts")

  // Before 0.14.0, tasks were strict only if the header says so. A header's `unguarded` is ignored.
  const isEarlier = typeof program !== "string" || (program !== "" && !atLeast(program, "0.14"))
  const more = {
    ...(isEarlier && { strict: false }),
    ...(typeof strict === "boolean" && { strict }),
    ...(raftTiming && { raftTiming }),
    ...(raftLimits && { raftLimits }),
    ...(sizes && { sizes }),
    ...(nodes && { nodes }),
    ...(images && { images }),
    ...(orchestrator && { orchestrator }),
  }
  return Result.succeed({ seed, managers, workers, start, ...more })
}

export const isCount = (value: unknown): value is number => Number.isSafeInteger(value) && Number(value) >= 0

const isRecord = (json: unknown): json is Readonly<Record<string, unknown>> =>
  typeof json === "object" && json !== null && !Array.isArray(json)

const areSizes = (json: unknown): json is HostSizes =>
  isRecord(json) &&
  Object.values(json).every((size) => {
    if (!isRecord(size) || ("engineVersion" in size && !isEngineVersion(size.engineVersion))) return false
    const { NanoCPUs = 1, MemoryBytes = 1, labels = {}, plugins = [], GenericResources = [] } = size
    if (!Array.isArray(GenericResources) || !GenericResources.every(isRecord)) return false
    return isCount(NanoCPUs) && isCount(MemoryBytes) && isRecord(labels) && arePlugins(plugins)
  })

const areLimits = (json: unknown): json is NonNullable<SessionOptions["raftLimits"]> =>
  isRecord(json) && Object.values(json).every(isCount)

const isTiming = (json: unknown): json is NonNullable<SessionOptions["raftTiming"]> =>
  isRecord(json) && Object.values(json).every(isCount) && Result.isSuccess(Result.try(() => timingFrom(json)))

const isOrchestrator = (json: unknown): json is NonNullable<SessionOptions["orchestrator"]> =>
  json === "drydock" || json === "swarm"

const arePlugins = (json: unknown): boolean =>
  Array.isArray(json) && json.every((plugin) => isRecord(plugin) && typeof plugin.Name === "string")

const areNodes = (json: unknown, max: NodeLimits): json is NonNullable<SessionOptions["nodes"]> =>
  Array.isArray(json) &&
  json.length <= max.managers + max.workers &&
  json.every((node) => isRecord(node) && isHostName(node.name) && (node.role === "manager" || node.role === "worker"))

const areImages = (json: unknown): json is NonNullable<SessionOptions["images"]> =>
  Array.isArray(json) && json.every((image) => isRecord(image) && typeof image.repository === "string")

/** Whether a value is a valid name for a host, including a machine in the web page. */
export const isHostName = (value: unknown): value is string =>
  typeof value === "string" && /^[A-Za-z0-9_][A-Za-z0-9_.-]{0,252}$/.test(value)
