import { registryHost } from "../../../image-name.ts"
import type { TaskSpec } from "../../task-spec.ts"
import { containerKeysOf, containerLabel } from "./container-keys.ts"
import { type InitStep, mergeEnv } from "./hooks.ts"

/**
 * The container of a `pre_start` step. By the Compose Specification it has its service's environment, working
 * directory, mounts and networks. It also gets what it needs to use those: secrets, configs and name resolution.
 */
export function initStepSpec(task: TaskSpec, step: InitStep): TaskSpec {
  const own = task.ContainerSpec ?? {}
  const { Mounts, Secrets, Configs, Hosts, DNSConfig, PullOptions } = own
  const { NetworkMode } = containerKeysOf(task)
  // A step with its own image does not inherit the service's user, who need not exist in that image.
  const User = step.User ?? (step.Image === undefined ? own.User : undefined)
  const Dir = step.WorkingDir ?? own.Dir
  const Env = mergeEnv(own.Env, step.Env)
  const Image = step.Image ?? own.Image ?? ""
  return {
    ContainerSpec: {
      Image,
      Labels: containerLabel.written(undefined, {
        ...(NetworkMode && { NetworkMode }),
        ...(step.Privileged && { Privileged: true }),
      }),
      ...(step.Cmd && { Args: step.Cmd }),
      ...(Env.length > 0 && { Env }),
      ...(Dir && { Dir }),
      ...(User && { User }),
      ...(Mounts && { Mounts }),
      Healthcheck: { Test: ["NONE"] },
      ...(Hosts && { Hosts }),
      ...(DNSConfig && { DNSConfig }),
      ...(Secrets && { Secrets }),
      ...(Configs && { Configs }),
      // The credentials are those of the service's registry, and must not be sent to another.
      ...(PullOptions && registryHost(Image) === registryHost(own.Image ?? "") && { PullOptions }),
    },
    ...(task.Networks && { Networks: task.Networks.map(({ Aliases: _, ...network }) => network) }),
    ...(task.LogDriver && { LogDriver: task.LogDriver }),
  }
}
