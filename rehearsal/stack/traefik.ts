// What Traefik's options say of where it looks for routes.
import type { ContainerSpec } from "../../core/model/container-spec.ts"
import { commandOf } from "./known-images.ts"

export const isTraefik = ({ Image = "" }: ContainerSpec): boolean => /(^|\/)traefik([:@]|$)/.test(Image)

/** Its options and variables, all in the form "providers.docker.swarmmode=true". */
const optionsOf = (container: ContainerSpec): ReadonlyArray<string> =>
  [
    ...commandOf(container).matchAll(/(?:^|[\s"'])--([\w.]+)(=[^\s"']*)?/g),
    ...(container.Env ?? []).flatMap((pair) => [...pair.matchAll(/^TRAEFIK_(\w+)(=.*)/g)]),
  ].map(([, name = "", value = "=true"]) => `${name.replaceAll("_", ".")}${value}`.toLowerCase())

/** Whose labels it reads: those of services, those of the containers on its own node. Neither, if its settings are in a file. */
export function providersOf(container: ContainerSpec): { readonly services: boolean; readonly containers: boolean } {
  const has = (option: RegExp): boolean => optionsOf(container).some((one) => option.test(one))
  const isSwarmMode = has(/^(providers\.)?docker\.swarmmode=(?!false)/)
  return {
    services: isSwarmMode || has(/^providers\.swarm(\.|=(?!false))/),
    containers: !isSwarmMode && has(/^(providers\.)?docker(\.|=(?!false))/) && !has(/^providers\.docker=false/),
  }
}

/** Whether it asks another engine than that of its node, such as through a proxy of the socket. */
export const asksElsewhere = (container: ContainerSpec): boolean =>
  optionsOf(container).some((one) => /^(providers\.)?(docker|swarm)\.endpoint=(?!unix:)/.test(one))

/** Version 3 ends at its start with the option by which version 2 finds services. */
export const hasSwarmMode = (container: ContainerSpec): boolean =>
  optionsOf(container).some((one) => one.startsWith("providers.docker.swarmmode="))

/** Such a file takes the place of all options. */
export const hasSettingsFile = ({ Mounts = [], Configs = [] }: ContainerSpec): boolean =>
  [...Mounts.map(({ Target }) => Target), ...Configs.map(({ File }) => File?.Name)].some((path) =>
    /(^|\/)traefik(\.(ya?ml|toml))?\/?$/.test(path ?? ""),
  )
