// A test's options may use the names of a rehearsal file. What is unknown below their top level gets only a warning,
// because tests with such a mistake have always passed.

import * as Result from "effect/Result"
import { parseSize } from "../../core/go/units.ts"
import { withoutHub } from "../../core/image-name.ts"
import type { GenericResource } from "../../core/model/resources.ts"
import { defaultLimits, defaultTiming } from "../../raft/settings.ts"
import type { HostSize } from "../docker/engine/description.ts"
import { ImageSettings } from "../docker/engine/images/image.ts"
import type { ImageBehaviour } from "../docker/engine/images/image-behaviour.ts"
import { checkOptionNames, describeUnknown, shown, toMillis } from "./arguments.ts"
import {
  type ClusterOptions,
  type ImageOptions,
  type SimulationOptions,
  type SizeOptions,
  sizeNames,
} from "./options.ts"
import { warnOnce } from "./warnings.ts"

const imageNames = Object.keys({
  repository: true,
  exists: true,
  entrypoint: true,
  cmd: true,
  settings: true,
  server: true,
  healthcheck: true,
  stopSignal: true,
  stopExitCode: true,
  size: true,
  banner: true,
  ports: true,
  startup: true,
  startup_ms: true,
  defect: true,
} satisfies Record<keyof ImageOptions, true>)

const healthcheckNames = ["Test", "Interval", "Timeout", "Retries", "StartPeriod", "StartInterval"]

export function warnOfUnknown(
  what: string,
  given: ReadonlyArray<string | undefined>,
  known: ReadonlyArray<string>,
): void {
  for (const name of given)
    if (name !== undefined && !known.includes(name))
      warnOnce(`${what} ${name} is unknown; ${describeUnknown(`${name}`, known)}`)
}

const warnOfKeys = (place: string, options: object | undefined, known: ReadonlyArray<string>): void =>
  warnOfUnknown(`in ${place}, the option`, Object.keys(options ?? {}), known)

/** Returns a method's only option, the manager to ask, and refuses any others. */
export function askedAt(method: string, options: { readonly at?: string | undefined }): { readonly at?: string } {
  // `forEach` passes an index here.
  if (typeof options === "number") return {}
  checkOptionNames(method, options, ["at"])
  return options.at === undefined ? {} : { at: options.at }
}

export function readOptions({ as, images, size, sizes, ...rest }: ClusterOptions): SimulationOptions {
  const { orchestrator = as, raftLimits, raftTiming, nodes = [] } = rest
  warnOfUnknown("the orchestrator", [orchestrator], ["drydock", "swarm"])
  if (as && as !== orchestrator) warnOnce(`the option as is ignored, because orchestrator is ${orchestrator}`)
  warnOfKeys("raftLimits", raftLimits, Object.keys(defaultLimits))
  warnOfKeys("raftTiming", raftTiming, Object.keys(defaultTiming))
  if (!Array.isArray(nodes)) throw new TypeError("nodes is a list of names and roles; set cpus and memory in sizes")
  for (const node of nodes) {
    warnOfKeys("nodes", node, ["name", "role"])
    warnOfUnknown("in nodes, the role", [node.role], ["manager", "worker"])
  }

  const named = Object.entries(images ?? {}).map(([repository, image]) => ({ repository, ...image }))
  const ofHosts = Object.entries(sizes ?? {}).map(([name, own]) => [name, readSize("size", own)])
  return {
    ...rest,
    ...(orchestrator && { orchestrator }),
    ...(images && { images: (Array.isArray(images) ? images : named).map(readImage) }),
    ...(size && { size: readSize("size", size) }),
    ...(sizes && { sizes: Object.fromEntries(ofHosts) }),
  }
}

function readImage(image: ImageOptions): ImageBehaviour {
  const { startup, healthcheck, ...rest } = image
  const check = typeof healthcheck === "boolean" ? { Test: healthcheck ? ["CMD", "true"] : [] } : healthcheck
  warnOfKeys("images", image, imageNames)
  warnOfRepository(image.repository)
  warnOfKeys("an image's healthcheck", check, healthcheckNames)
  warnOfKeys("an image's settings", image.settings, Object.keys(ImageSettings.fields))
  warnOfUnknown("in images, the defect", [image.defect], ["exits", "hangs"])
  return {
    ...(startup !== undefined && { startup_ms: toMillis("startup", startup) }),
    ...rest,
    ...(healthcheck && check && { healthcheck: check }),
  }
}

/** Warns of an entry of `images` that cannot match. Images are looked up by their short names. */
function warnOfRepository(repository: unknown): void {
  if (typeof repository !== "string") warnOnce("in images, an entry without a repository is ignored")
  else if (withoutHub(repository) !== repository)
    warnOnce(`in images, ${repository} is ignored; write ${withoutHub(repository)}`)
}

export function readSize(method: string, size: SizeOptions): HostSize {
  checkOptionNames(method, size, [...sizeNames, "cpus", "memory", "genericResources"])
  const { cpus, memory, genericResources, ...rest } = size
  const bytes = Number(Result.getOrElse(parseSize(`${memory}`), () => 0n))
  if (memory !== undefined && bytes <= 0) throw new TypeError(`memory is a size such as "8G", not ${shown(memory)}`)
  if (cpus !== undefined && !(cpus > 0)) throw new TypeError(`cpus is a number such as 4, not ${shown(cpus)}`)
  return {
    ...(cpus && { NanoCPUs: Math.round(cpus * 1e9) }),
    ...(memory && { MemoryBytes: bytes }),
    ...(genericResources && { GenericResources: readResources(genericResources) }),
    ...rest,
  }
}

function readResources(given: NonNullable<SizeOptions["genericResources"]>): ReadonlyArray<GenericResource> {
  return Object.entries(given).flatMap(([Kind, Value]): ReadonlyArray<GenericResource> => {
    if (typeof Value === "number" && Number.isSafeInteger(Value) && Value >= 0)
      return [{ DiscreteResourceSpec: { Kind, Value } }]
    if (Array.isArray(Value) && Value.every((name) => typeof name === "string"))
      return Value.map((name) => ({ NamedResourceSpec: { Kind, Value: name } }))
    throw new TypeError(
      `genericResources has a count or a list of names for each kind, as in { gpu: 2 }, not ${shown(given)}`,
    )
  })
}
