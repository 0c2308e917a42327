import { apiError } from "../errors.ts"
import { always, explicit, int64, listOf, made, pointer, since, struct, type TypeOf, text } from "../go/json/types.ts"

/** A generic resource of a node, by name (NamedResourceSpec) or by number (DiscreteResourceSpec). */
export const GenericResource = struct("swarm.GenericResource", {
  NamedResourceSpec: pointer(struct("swarm.NamedGenericResource", { Kind: always(text), Value: always(text) })),
  DiscreteResourceSpec: pointer(struct("swarm.DiscreteGenericResource", { Kind: always(text), Value: always(int64) })),
})
export interface GenericResource extends TypeOf<typeof GenericResource> {}

export const Limits = struct("swarm.Limit", { NanoCPUs: int64, MemoryBytes: int64, Pids: since("1.41", int64) })
export interface Limits extends TypeOf<typeof Limits> {}

export const Reservations = struct("swarm.Resources", {
  NanoCPUs: int64,
  MemoryBytes: int64,
  GenericResources: listOf(GenericResource),
})
export interface Reservations extends TypeOf<typeof Reservations> {}

/** A task's resources. Limits apply to the container; only Reservations count for scheduling. */
export const ResourceRequirements = made(
  struct("swarm.ResourceRequirements", {
    Limits: explicit(pointer(Limits)),
    Reservations: explicit(pointer(Reservations)),
    /** Swap on top of Limits.MemoryBytes; -1 is unlimited. By default, as much as the memory. */
    SwapBytes: since("1.52", explicit(pointer(int64))),
    /** The container's swappiness, from 0 to 100. By default, the host's. */
    MemorySwappiness: since("1.52", explicit(pointer(int64))),
  }),
  (resources) =>
    resources.SwapBytes === undefined || resources.Limits?.MemoryBytes
      ? resources
      : apiError(400, "memory swap provided, but no memory-limit was set"),
)
export interface ResourceRequirements extends TypeOf<typeof ResourceRequirements> {}

/** A container's HostConfig.MemorySwap, which counts memory and swap together. Undefined: the engine's default. */
export function memorySwapOf({ Limits, SwapBytes }: ResourceRequirements): number | undefined {
  if (!Limits?.MemoryBytes || SwapBytes === undefined || SwapBytes < -1) return undefined
  return SwapBytes === -1 ? -1 : Limits.MemoryBytes + SwapBytes
}
