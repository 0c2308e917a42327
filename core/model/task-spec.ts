import {
  always,
  duration,
  explicit,
  invalid,
  listOf,
  made,
  pointer,
  printed,
  since,
  struct,
  type TypeOf,
  text,
  textOf,
  texts,
  uint64,
  word,
} from "../go/json/types.ts"
import { Driver } from "./common.ts"
import { ContainerSpec } from "./container-spec.ts"
import { Platform } from "./node.ts"
import { ResourceRequirements } from "./resources.ts"

/**
 * When tasks are restarted. Delay and Window are in nanoseconds. Delay is 5 s by default, and an absent or 0
 * MaxAttempts means no limit.
 */
export const RestartPolicy = struct("swarm.RestartPolicy", {
  Condition: word("swarm.RestartPolicyCondition", ["none", "on-failure", "any"], {
    refusal: invalid("RestartCondition"),
  }),
  Delay: explicit(pointer(duration)),
  MaxAttempts: pointer(uint64),
  Window: pointer(duration),
})
export interface RestartPolicy extends TypeOf<typeof RestartPolicy> {}
export type RestartCondition = NonNullable<RestartPolicy["Condition"]>

export const PlacementPreference = made(
  struct("swarm.PlacementPreference", {
    Spread: pointer(struct("swarm.SpreadOver", { SpreadDescriptor: always(text) })),
  }),
  (preference) => (preference.Spread ? preference : undefined),
)
export interface PlacementPreference extends TypeOf<typeof PlacementPreference> {}

export const Placement = struct("swarm.Placement", {
  Constraints: listOf(text),
  Preferences: listOf(PlacementPreference),
  MaxReplicas: since("1.40", uint64),
  Platforms: listOf(Platform),
})
export interface Placement extends TypeOf<typeof Placement> {}

/** A network that a task joins. Target is the network's ID: the API also accepts a name, but stores the ID. */
export const NetworkAttachmentConfig = struct("swarm.NetworkAttachmentConfig", {
  Target: text,
  Aliases: listOf(text),
  DriverOpts: texts,
})
export interface NetworkAttachmentConfig extends TypeOf<typeof NetworkAttachmentConfig> {}

/** The spec of a task: ServiceSpec.TaskTemplate, and a task's Spec. */
export const TaskSpec = struct("swarm.TaskSpec", {
  ContainerSpec: pointer(ContainerSpec),
  Resources: explicit(pointer(ResourceRequirements)),
  RestartPolicy: explicit(pointer(RestartPolicy)),
  Placement: pointer(Placement),
  Networks: listOf(NetworkAttachmentConfig),
  LogDriver: explicit(pointer(Driver)),
  ForceUpdate: printed(uint64),
  Runtime: textOf("swarm.RuntimeType"),
})
export interface TaskSpec extends TypeOf<typeof TaskSpec> {}
