import * as Result from "effect/Result"
import type { Mount } from "../../core/model/container-spec.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { TaskSpec } from "../../core/model/task-spec.ts"
import type { ServiceConfig } from "../config.ts"
import { deploy as deployKey } from "../keys/deploy.ts"
import { service as serviceKey } from "../keys/service.ts"
import { convertContainer, convertCredentials, convertHealthcheck } from "./container.ts"
import { type ConvertContext, given, imageLabel, refuse, scope, stackLabels } from "./context.ts"
import { convertEndpoint, convertMode, convertResources, convertRestart, convertUpdate } from "./deploy.ts"
import { parseImage } from "./image.ts"
import { convertMount } from "./mounts.ts"
import { convertAttachments } from "./networks.ts"
import { convertConfigReferences, convertSecretReferences } from "./references.ts"
import { convertKeys, recordOf } from "./values.ts"

/** Unwraps one converted part of a service, or reports its error at the part's location in the file. */
type Take = <T>(part: string, converted: Result.Result<T, string>) => T | undefined

const takeFor =
  (context: ConvertContext, key: string): Take =>
  (part, converted) => {
    if (Result.isSuccess(converted)) return converted.success
    return refuse(context, ["services", key, ...part.split(".")], `service ${key}: ${converted.failure}`)
  }

const mountsOf = (take: Take, service: ServiceConfig, context: ConvertContext): ReadonlyArray<Mount> | undefined =>
  service.volumes?.flatMap(
    (volume, index) => take(`volumes.${index}`, convertMount(volume, context.config.volumes, context.namespace)) ?? [],
  )

const labelsOf = (service: ServiceConfig, namespace: string) =>
  recordOf(
    new Map([...Object.entries(stackLabels(namespace, service.deploy?.labels)), [imageLabel, service.image ?? ""]]),
  )

/** The image in the form the API takes; `com.docker.stack.image` keeps it as written. */
const imageOf = (service: ServiceConfig): string =>
  Result.getOrUndefined(parseImage(service.image ?? ""))?.familiar ?? ""

/** Converts a service. Its parts are converted in Docker's order, so that the first error is Docker's. */
export const convertService = (context: ConvertContext, key: string, service: ServiceConfig): ServiceSpec => {
  const { config, namespace } = context
  const { deploy } = service
  const take = takeFor(context, key)
  const Secrets =
    service.secrets && take("secrets", convertSecretReferences(service.secrets, config.secrets, namespace))
  const credentialConfig = service.credential_spec?.config
  const Configs = take(
    "configs",
    convertConfigReferences(service.configs ?? [], credentialConfig, config.configs, namespace),
  )
  const Mode = take("deploy.mode", convertMode(deploy?.mode, deploy?.replicas))
  const Mounts = mountsOf(take, service, context)
  const Resources = take("deploy.resources", convertResources(service))
  const RestartPolicy = deploy?.restart_policy ? undefined : take("restart", convertRestart(service.restart ?? ""))
  const Healthcheck = take("healthcheck", convertHealthcheck(service.healthcheck))
  const Networks = take("networks", convertAttachments(key, service, config, namespace))
  const CredentialSpec = take("credential_spec", convertCredentials(service.credential_spec))
  return {
    Name: scope(namespace, key),
    Labels: labelsOf(service, namespace),
    TaskTemplate: {
      ContainerSpec: {
        Image: imageOf(service),
        ...convertContainer(service, namespace),
        Privileges: { ...given("CredentialSpec", CredentialSpec), NoNewPrivileges: false },
        ...given("Mounts", Mounts),
        ...given("Healthcheck", Healthcheck),
        ...given("Secrets", Secrets),
        ...given("Configs", Configs?.length === 0 ? undefined : Configs),
      },
      ...convertKeys(serviceKey, service, TaskSpec),
      Resources: Resources ?? {},
      ...given("RestartPolicy", RestartPolicy),
      Placement: {},
      ...convertKeys(deployKey, deploy, TaskSpec),
      ...given("Networks", Networks),
      ForceUpdate: 0,
    },
    ...given("Mode", Mode),
    ...given("UpdateConfig", convertUpdate(deploy?.update_config)),
    ...given("RollbackConfig", convertUpdate(deploy?.rollback_config)),
    EndpointSpec: convertEndpoint(service),
  }
}
