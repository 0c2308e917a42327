// Reads from Traefik's options where it looks for routes.

import type { ContainerSpec } from "../../core/model/container-spec.ts"
import { commandOf } from "../../core/model/container-texts.ts"
import type { ServiceProfile } from "./profile.ts"

export const isTraefik = ({ Image = "" }: ContainerSpec): boolean => /(^|\/)traefik([:@]|$)/.test(Image)

/** Traefik's options and variables, all in the form "providers.docker.swarmmode=true". */
export const optionsOf = (container: ContainerSpec): ReadonlyArray<string> =>
  [
    ...commandOf(container).matchAll(/(?:^|[\s"'])--([\w.-]+)(=[^\s"']*)?/g),
    ...(container.Env ?? []).flatMap((pair) => [...pair.matchAll(/^TRAEFIK_(\w+)(=.*)/g)]),
  ].map(([, name = "", value = "=true"]) => `${name.replaceAll("_", ".")}${value}`.toLowerCase())

/**
 * Whose labels Traefik's options make it read: those of services, or those of the containers on its own node. Both are
 * false if no option enables a provider, as when its settings are in a file.
 */
export function providersOf(container: ContainerSpec): { readonly services: boolean; readonly containers: boolean } {
  const has = (option: RegExp): boolean => optionsOf(container).some((one) => option.test(one))
  const isSwarmMode = has(/^(providers\.)?docker\.swarmmode=(?!false)/)
  return {
    services: isSwarmMode || has(/^providers\.swarm(\.|=(?!false))/),
    containers: !isSwarmMode && has(/^(providers\.)?docker(\.|=(?!false))/) && !has(/^providers\.docker=false/),
  }
}

/** Whether Traefik queries another engine than that of its own node, for example through a socket proxy. */
export const asksElsewhere = (container: ContainerSpec): boolean =>
  optionsOf(container).some((one) => /^(providers\.)?(docker|swarm)\.endpoint=(?!unix:)/.test(one))

/** The labels of a service and of its containers, with lowercase names: Traefik ignores their case. */
export const labelsOf = ({ spec, container }: ServiceProfile): ReadonlyMap<string, string> =>
  new Map(Object.entries({ ...container.Labels, ...spec.Labels }).map(([name, value]) => [name.toLowerCase(), value]))

/** A label that defines a route. Version 1 calls routers frontends. */
export const routeLabel = /^traefik\.((http|tcp)\.routers|([^.]+\.)?frontend)\./i

export const hasRouter = (service: ServiceProfile): boolean =>
  [...labelsOf(service).keys()].some((name) => routeLabel.test(name)) &&
  labelsOf(service).get("traefik.enable") !== "false"

/** The services that a proxy finds by their labels. */
export const routedBy = (proxy: ServiceProfile, stack: ReadonlyArray<ServiceProfile>): ReadonlyArray<ServiceProfile> =>
  isTraefik(proxy.container) ? stack.filter(hasRouter) : []

/** Whether Traefik has a settings file, which replaces all options. */
export const hasSettingsFile = ({ Mounts = [], Configs = [] }: ContainerSpec): boolean =>
  [...Mounts.map(({ Target }) => Target), ...Configs.map(({ File }) => File?.Name)].some((path) =>
    /(^|\/)traefik(\.(ya?ml|toml))?\/?$/.test(path ?? ""),
  )
