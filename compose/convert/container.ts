import * as Result from "effect/Result"
import { effectiveCapabilities } from "../../core/go/capabilities.ts"
import { ContainerSpec, DnsConfig, Healthcheck, type Privileges } from "../../core/model/container-spec.ts"
import type { HealthcheckConfig, ServiceConfig } from "../config.ts"
import { orNone } from "../decoder.ts"
import * as keys from "../keys/service.ts"
import { given, stackLabels } from "./context.ts"
import { convertKeys } from "./values.ts"

export const convertHealthcheck = (
  source: HealthcheckConfig | undefined,
): Result.Result<Healthcheck | undefined, string> => {
  if (source === undefined) return Result.succeed(undefined)
  if (source.disable) {
    return source.test === undefined
      ? Result.succeed({ Test: ["NONE"] })
      : Result.fail("test and disable can't be set at the same time")
  }
  return Result.succeed(convertKeys(keys.healthcheck, source, Healthcheck))
}

/** Converts a credential spec, which must have exactly one source. A config's name is replaced by its ID later. */
export const convertCredentials = (
  source: ServiceConfig["credential_spec"],
): Result.Result<Privileges["CredentialSpec"], string> => {
  if (source === undefined) return Result.succeed(undefined)
  const named = [
    ...(source.config === undefined ? [] : ['"Config"']),
    ...(source.file === undefined ? [] : ['"File"']),
    ...(source.registry === undefined ? [] : ['"Registry"']),
  ]
  if (named.length === 2) return Result.fail(`invalid credential spec: cannot specify both ${named.join(" and ")}`)
  if (named.length > 2) {
    return Result.fail(
      `invalid credential spec: cannot specify both ${named.slice(0, -1).join(", ")}, and ${named.at(-1)}`,
    )
  }
  return Result.succeed({
    ...given("Config", source.config),
    ...given("File", source.file),
    ...given("Registry", source.registry),
  })
}

const convertCapabilities = (service: ServiceConfig): Pick<ContainerSpec, "CapabilityAdd" | "CapabilityDrop"> => {
  const { add, drop } = effectiveCapabilities({ add: service.cap_add ?? [], drop: service.cap_drop ?? [] })
  return { ...(add.length > 0 && { CapabilityAdd: add }), ...(drop.length > 0 && { CapabilityDrop: drop }) }
}

/** Converts the container fields of a service whose conversion cannot fail. */
export const convertContainer = (service: ServiceConfig, namespace: string): ContainerSpec => ({
  ...convertKeys(keys.service, service, ContainerSpec),
  ...given("DNSConfig", orNone(convertKeys(keys.service, service, DnsConfig))),
  Labels: stackLabels(namespace, service.labels),
  ...convertCapabilities(service),
})
