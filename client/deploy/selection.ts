// Selects the services of `drydock deploy SERVICE...`. The whole project is still converted, because each spec depends
// on the other services.
import * as Result from "effect/Result"
import type { StackSpecs } from "../../compose/convert.ts"
import type { ProjectInput } from "../../compose/spec/load.ts"
import { dependenciesOf } from "../../core/model/labels/values/dependencies.ts"
import { referencesOf } from "../../core/model/reference-ids.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { descope } from "../../core/model/stack.ts"
import { CliError } from "../errors.ts"
import { serviceKeyOf } from "./images/held-tags.ts"
import { type DeployableProject, loadDeployable } from "./load.ts"
import type { DeployOptions } from "./options.ts"
import { rememberedPaths } from "./path-labels.ts"
import type { ProjectPath } from "./paths.ts"

export function checkPrune({ prune, services = [] }: DeployOptions): void {
  if (prune && services.length > 0) throw new CliError("--prune needs the whole project: name no service")
}

/** Loads a project. As in docker compose, naming a service activates its profiles. */
export const loadWith = (named: ReadonlyArray<string>, input: ProjectInput): ReturnType<typeof loadDeployable> =>
  Result.flatMap(loadDeployable(input), (loaded) => {
    const more = named.flatMap((key) => loaded.disabled.get(key)?.profiles ?? [])
    return more.length === 0
      ? Result.succeed(loaded)
      : loadDeployable({ ...input, profiles: [...input.profiles, ...more] })
  })

/** The specs of these services and of their `pre_start` jobs, with only the objects that they use. */
export function selectedSpecs(specs: StackSpecs, selected: ReadonlyArray<string>): StackSpecs {
  const services = specs.services.filter(({ Name }) => {
    const key = descope(specs.namespace, Name)
    return selected.includes(key) || selected.includes(serviceKeyOf(key))
  })
  if (services.length === specs.services.length) return specs

  const files = services.flatMap(referencesOf).map(({ kind, name }) => `${kind} ${name}`)
  const networks = services.flatMap(({ TaskTemplate }) => TaskTemplate.Networks ?? []).map(({ Target }) => Target)
  return {
    ...specs,
    services,
    skipped: [
      ...(specs.skipped ?? []),
      ...specs.services.filter((spec) => !services.includes(spec)).map(({ Name }) => Name),
    ],
    secrets: specs.secrets.filter(({ Name }) => files.includes(`secret ${Name}`)),
    configs: specs.configs.filter(({ Name }) => files.includes(`config ${Name}`)),
    networks: specs.networks.filter(({ name }) => networks.includes(name)),
    externalNetworks: specs.externalNetworks.filter((name) => networks.includes(name)),
  }
}

/**
 * Refusals for selected services that cannot be deployed alone: they depend on a service that is not deployed, or
 * change a path that an unselected service mounts too.
 */
export function selectionRefusals(
  loaded: DeployableProject,
  { services, skipped = [], namespace }: StackSpecs,
  paths: ReadonlyArray<ProjectPath>,
  deployed: ReadonlyArray<ServiceSpec>,
): ReadonlyArray<string> {
  const key = (name: string): string => descope(namespace, name)
  const staying = deployed.filter(({ Name }) => skipped.includes(Name))
  const absent = skipped.filter((name) => !staying.some(({ Name }) => Name === name))
  const waiting = services.flatMap((spec) =>
    dependenciesOf(spec)
      .filter(({ Service, Optional }) => !Optional && absent.includes(Service))
      .map(({ Service }) => `${key(spec.Name)} depends on ${key(Service)}, which is not deployed. Name it too`),
  )

  const divided = staying.flatMap((spec) => {
    const remembered = rememberedPaths(loaded, [spec])
    return paths.flatMap(({ name, treatment, withIgnored }) => {
      const earlier = remembered.get(name)
      if (!earlier || (earlier.treatment === treatment && earlier.withIgnored === withIgnored)) return []
      return `${name} would be deployed in a new way, and ${key(spec.Name)} mounts it too. Name it too`
    })
  })
  return [...waiting, ...divided]
}
