import * as Result from "effect/Result"
import type { ConfigReference, ContainerSpec, SecretReference } from "./container-spec.ts"
import type { ServiceSpec } from "./service.ts"
import { descope, scope } from "./stack.ts"

/** IDs of existing objects, by name in the cluster. */
export interface ReferenceIds {
  readonly secret: (name: string) => string | undefined
  readonly config: (name: string) => string | undefined
}

/** The error for a secret or config that does not exist. The message is Docker's. */
export interface MissingReference {
  readonly message: string
  readonly service: string
}

const secretsWithIds = (references: ReadonlyArray<SecretReference>, ids: ReferenceIds) =>
  Result.all(
    references.map((reference) => {
      const SecretID = ids.secret(reference.SecretName)
      return SecretID === undefined
        ? Result.fail(`secret not found: ${reference.SecretName}`)
        : Result.succeed({ ...reference, SecretID })
    }),
  )

const configsWithIds = (references: ReadonlyArray<ConfigReference>, ids: ReferenceIds) =>
  Result.all(
    references.map((reference) => {
      const ConfigID = ids.config(reference.ConfigName)
      return ConfigID === undefined
        ? Result.fail(`config not found: ${reference.ConfigName}`)
        : Result.succeed({ ...reference, ConfigID })
    }),
  )

/**
 * Replaces the config's name in a credential spec with its ID. As in Docker, a config with a `name` of its own is not
 * found.
 */
const credentialsWithId = (
  container: ContainerSpec,
  configs: ReadonlyArray<ConfigReference>,
  namespace: string,
): Result.Result<ContainerSpec, string> => {
  const named = container.Privileges?.CredentialSpec?.Config
  if (named === undefined) return Result.succeed(container)
  const found = configs.find(
    ({ ConfigName, ConfigID }) => [ConfigName, ConfigID].includes(named) || ConfigName === scope(namespace, named),
  )
  if (found === undefined) {
    return Result.fail(`invalid credential spec: spec specifies config ${named}, but no such config can be found`)
  }
  const Privileges = { ...container.Privileges, CredentialSpec: { Config: found.ConfigID } }
  return Result.succeed({ ...container, Privileges })
}

const containerWithIds = (container: ContainerSpec, namespace: string, ids: ReferenceIds) =>
  Result.gen(function* () {
    const Secrets = yield* secretsWithIds(container.Secrets ?? [], ids)
    const Configs = yield* configsWithIds(container.Configs ?? [], ids)
    return {
      ...(yield* credentialsWithId(container, Configs, namespace)),
      ...(container.Secrets && { Secrets }),
      ...(container.Configs && { Configs }),
    }
  })

/** Fills the IDs of secrets and configs into one service's references. */
export const serviceWithIds = (
  spec: ServiceSpec,
  namespace: string,
  ids: ReferenceIds,
): Result.Result<ServiceSpec, MissingReference> => {
  const { ContainerSpec: container } = spec.TaskTemplate
  if (container === undefined) return Result.succeed(spec)
  const service = descope(namespace, spec.Name)
  return Result.mapBoth(containerWithIds(container, namespace, ids), {
    onSuccess: (ContainerSpec) => ({ ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec } }),
    onFailure: (error) => ({ service, message: `service ${service}: ${error}` }),
  })
}

export interface FileReference {
  readonly kind: "secret" | "config"
  readonly id: string
  readonly name: string
}

/** The secrets and configs that a service uses. */
export function referencesOf({ TaskTemplate }: ServiceSpec): ReadonlyArray<FileReference> {
  const { Secrets = [], Configs = [] } = TaskTemplate.ContainerSpec ?? {}
  return [
    ...Secrets.map(({ SecretID, SecretName }): FileReference => ({ kind: "secret", id: SecretID, name: SecretName })),
    ...Configs.map(({ ConfigID, ConfigName }): FileReference => ({ kind: "config", id: ConfigID, name: ConfigName })),
  ]
}
