import { capabilityName } from "../../../../core/go/capabilities.ts"
import type { Driver } from "../../../../core/model/common.ts"
import type { ContainerSpec } from "../../../../core/model/container-spec.ts"
import { pluginsOf } from "../../../../core/model/node.ts"
import type { TaskSpec } from "../../../../core/model/task-spec.ts"
import { signalNumber } from "../../kernel/signals.ts"
import type { HostSize } from "../description.ts"
import { type InstalledPlugin, pluginNamed } from "../plugin.ts"
import { isCapability } from "./capabilities.ts"

const logOptions = "compress env env-regex labels labels-regex max-buffer-size max-file max-size mode tag".split(" ")

/** The engine's reason for refusing a container on a host of this size. Swarm leaves these checks to the engine. */
export function containerError(
  task: TaskSpec,
  { NanoCPUs = 4e9, plugins = [] }: HostSize,
  installed: ReadonlyArray<InstalledPlugin> = [],
): string | undefined {
  const { ContainerSpec: spec = {} } = task
  for (const [key, names = []] of [
    ["CapAdd", spec.CapabilityAdd],
    ["CapDrop", spec.CapabilityDrop],
  ] as const) {
    const unknown = names.map(capabilityName).find((name) => !isCapability(name))
    if (unknown !== undefined) return `invalid ${key}: unknown capability: "${unknown}"`
  }
  const { OomScoreAdj = 0, Dir = "" } = spec
  if (Math.abs(OomScoreAdj) > 1_000) return `Invalid value ${OomScoreAdj}, range for oom score adj is [-1000, 1000]`
  if (Dir !== "" && !Dir.startsWith("/"))
    return `the working directory '${Dir}' is invalid, it needs to be an absolute path`
  if (spec.StopSignal && signalNumber(spec.StopSignal) === undefined) return `invalid signal: ${spec.StopSignal}`
  const tooMany = cpusError(task.Resources?.Limits?.NanoCPUs, NanoCPUs / 1e9)
  if (tooMany) return tooMany
  if (task.LogDriver?.Name && pluginNamed(installed, task.LogDriver.Name)?.Enabled) return undefined
  const ownDrivers = plugins.filter(({ Type }) => Type === "Log").map(({ Name }) => Name)
  return task.LogDriver && logError(task.LogDriver, ["", "none", ...pluginsOf("Log"), ...ownDrivers])
}

/** The engine's error if a CPU limit is more than the host has. */
export const cpusError = (limit = 0, cpus: number): string | undefined =>
  limit < 0 || limit > cpus * 1e9
    ? `range of CPUs is from 0.01 to ${cpus.toFixed(2)}, as there are only ${Math.floor(cpus)} CPUs available`
    : undefined

function logError({ Name = "", Options = {} }: Driver, drivers: ReadonlyArray<string>): string | undefined {
  if (!drivers.includes(Name)) return `error looking up logging plugin ${Name}: plugin "${Name}" not found`
  const unknown = Name === "json-file" ? Object.keys(Options).find((key) => !logOptions.includes(key)) : undefined
  return unknown && `unknown log opt '${unknown}' for json-file log driver`
}

const ownSysctls = /^(net\.|fs\.mqueue\.|kernel\.(msg(max|mnb|mni)|sem|shm(all|max|mni)|shm_rmid_forced|domainname)$)/

/** Why the runtime cannot start a container that was created. */
export function startError({ Sysctls = {} }: ContainerSpec, hostname: string): string | undefined {
  const sysctl = Object.keys(Sysctls).find((name) => !ownSysctls.test(name))
  if (sysctl !== undefined) return `sysctl "${sysctl}" is not in a separate kernel namespace`
  if (hostname.length <= 64) return undefined
  return "unable to start container process: error during container init: sethostname: invalid argument"
}
