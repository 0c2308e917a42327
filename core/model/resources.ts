import { always, explicit, int64, listOf, pointer, since, struct, type TypeOf, text } from "../go/json/types.ts"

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

/** Limits apply to the container; only Reservations count for scheduling. */
export const ResourceRequirements = struct("swarm.ResourceRequirements", {
  Limits: explicit(pointer(Limits)),
  Reservations: explicit(pointer(Reservations)),
})
export interface ResourceRequirements extends TypeOf<typeof ResourceRequirements> {}
