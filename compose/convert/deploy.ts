import * as Result from "effect/Result"
import { parseCpus } from "../../core/go/units.ts"
import { EndpointSpec } from "../../core/model/endpoint.ts"
import { Limits, Reservations, ResourceRequirements } from "../../core/model/resources.ts"
import { type ServiceMode, UpdateConfig } from "../../core/model/service.ts"
import type { RestartPolicy } from "../../core/model/task-spec.ts"
import type { ServiceConfig } from "../config.ts"
import type { Whole } from "../decoder.ts"
import * as keys from "../keys/deploy.ts"
import type { InStack } from "../keys/key.ts"
import { service as serviceKey } from "../keys/service.ts"
import { given } from "./context.ts"
import { convertKeys } from "./values.ts"

export const convertMode = (
  mode: string | undefined,
  replicas: Whole | undefined,
): Result.Result<ServiceMode, string> => {
  const number = replicas === undefined ? undefined : Number(replicas)
  const isGlobal = mode === "global" || mode === "global-job"
  if (isGlobal && number !== undefined) {
    return Result.fail("replicas can only be used with replicated or replicated-job mode")
  }
  switch (mode) {
    case undefined:
    case "replicated":
      return Result.succeed({ Replicated: { ...given("Replicas", number) } })
    case "global":
      return Result.succeed({ Global: {} })
    case "replicated-job":
      return Result.succeed({
        ReplicatedJob: { ...given("MaxConcurrent", number), ...given("TotalCompletions", number) },
      })
    case "global-job":
      return Result.succeed({ GlobalJob: {} })
    default:
      return Result.fail(`Unknown mode: ${mode}`)
  }
}

/** Converts update settings. The default parallelism is 1; 0 means all at once and must be explicit. */
export const convertUpdate = (source: InStack<typeof keys.update> | undefined): UpdateConfig | undefined =>
  source && { Parallelism: 1, ...convertKeys(keys.update, source, UpdateConfig) }

/** Converts a service's `restart` key to a restart policy, where Swarm has an equivalent. */
export const convertRestart = (restart: string): Result.Result<RestartPolicy | undefined, string> => {
  const cut = restart.indexOf(":")
  const name = cut < 0 ? restart : restart.slice(0, cut)
  const retries = cut < 0 ? "" : restart.slice(cut + 1)
  if (cut === 0) return Result.fail("invalid restart policy format: no policy provided before colon")
  if (retries !== "" && !/^[+-]?\d+$/.test(retries)) {
    return Result.fail("invalid restart policy format: maximum retry count must be an integer")
  }
  switch (name) {
    case "":
    case "no":
      return Result.succeed(undefined)
    case "always":
    case "unless-stopped":
      return Result.succeed({ Condition: "any" })
    case "on-failure":
      return Result.succeed({
        Condition: "on-failure",
        MaxAttempts: Number(BigInt.asUintN(64, BigInt(retries.replace("+", "") || 0))),
      })
    default:
      return Result.fail(`unknown restart policy: ${restart}`)
  }
}

export const convertEndpoint = (service: ServiceConfig): EndpointSpec => {
  const { Ports } = convertKeys(serviceKey, service, EndpointSpec)
  return {
    // The cast is safe, because the manager validates the value.
    ...given("Mode", service.deploy?.endpoint_mode?.toLowerCase() as EndpointSpec["Mode"]),
    ...given(
      "Ports",
      Ports?.toSorted((a, b) => (a.PublishedPort ?? 0) - (b.PublishedPort ?? 0)),
    ),
  }
}

const convertCpus = (cpus: string | undefined): Result.Result<Pick<Limits, "NanoCPUs">, string> =>
  cpus === undefined ? Result.succeed({}) : Result.map(parseCpus(cpus), (NanoCPUs) => ({ NanoCPUs }))

/**
 * Converts `memswap_limit` to the amount of swap alone. That key counts memory and swap together, and has no meaning
 * without a memory limit.
 */
const convertSwap = (
  total: string | undefined,
  memory: string | undefined,
): Result.Result<number | undefined, string> => {
  if (total === undefined || memory === undefined) return Result.succeed(undefined)
  if (total === "-1") return Result.succeed(-1)
  const swap = Number(total) - Number(memory)
  return swap < 0 ? Result.fail("memswap_limit must not be less than the memory limit") : Result.succeed(swap)
}

export const convertResources = (service: ServiceConfig): Result.Result<ResourceRequirements, string> =>
  Result.gen(function* () {
    const { limits, reservations } = service.deploy?.resources ?? {}
    const limited = yield* convertCpus(limits?.cpus)
    const reserved = yield* convertCpus(reservations?.cpus)
    return {
      ...(limits && { Limits: { ...limited, ...convertKeys(keys.limits, limits, Limits) } }),
      ...(reservations && {
        Reservations: { ...reserved, ...convertKeys(keys.reservations, reservations, Reservations) },
      }),
      ...given("SwapBytes", yield* convertSwap(service.memswap_limit, limits?.memory)),
      ...convertKeys(serviceKey, service, ResourceRequirements),
    }
  })
