import type { Driver, Labels } from "../../core/model/common.ts"
import type { ContainerSpec, Mount } from "../../core/model/container-spec.ts"
import { isRollbackChoice, rollbackLabel } from "../../core/model/labels/rollback-label.ts"
import { containerLabel } from "../../core/model/labels/values/container-keys.ts"
import { dependsOnLabel } from "../../core/model/labels/values/dependencies.ts"
import { hooksLabel } from "../../core/model/labels/values/hooks.ts"
import { volumeLabel } from "../../core/model/labels/volume-labels.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { isVolumePolicy } from "../../core/model/volume.ts"
import { plainWords } from "./plain-words.ts"

/**
 * A service's spec with only what is known not to be secret. `networks` maps network IDs to names, and `hosts` has the
 * DNS names of all services.
 */
export function withoutSecrets(
  spec: ServiceSpec,
  networks: ReadonlyMap<string, string>,
  hosts: ReadonlySet<string>,
): ServiceSpec {
  const { ContainerSpec, Networks = spec.Networks, LogDriver, ...template } = spec.TaskTemplate
  const named = Networks?.map(({ Target = "", Aliases }) => ({
    Target: networks.get(Target) ?? Target,
    ...(Aliases && { Aliases }),
  }))
  const { Networks: _, Labels, ...rest } = spec
  return {
    ...rest,
    ...(Labels && { Labels: ownLabels(Labels) }),
    TaskTemplate: {
      ...template,
      ...(ContainerSpec && { ContainerSpec: plainContainer(ContainerSpec, hosts) }),
      ...(LogDriver && { LogDriver: plainDriver(LogDriver) }),
      ...(named && { Networks: named }),
    },
  }
}

function plainContainer(spec: ContainerSpec, hosts: ReadonlySet<string>): ContainerSpec {
  const { PullOptions: _, Env, Labels, Command, Args, Healthcheck, Mounts, ...rest } = spec
  // Command and Args are filtered together, because they form one command line.
  const words = plainWords([...(Command ?? []), ...(Args ?? [])], hosts)
  const length = Command?.length ?? 0
  return {
    ...rest,
    Env: (Env ?? []).map((pair) => withHostsOnly(pair, hosts)),
    ...(Labels && { Labels: ownLabels(Labels) }),
    ...(Command && { Command: words.slice(0, length) }),
    ...(Args && { Args: words.slice(length) }),
    ...(Healthcheck && {
      Healthcheck: { ...Healthcheck, ...(Healthcheck.Test && { Test: plainWords(Healthcheck.Test, hosts) }) },
    }),
    ...(Mounts && { Mounts: Mounts.map(plainMount) }),
  }
}

function plainMount(mount: Mount): Mount {
  const { Labels, DriverConfig, ...volume } = mount.VolumeOptions ?? {}
  if (mount.VolumeOptions === undefined) return mount
  const VolumeOptions = {
    ...volume,
    ...(Labels && { Labels: ownLabels(Labels) }),
    ...(DriverConfig && { DriverConfig: plainDriver(DriverConfig) }),
  }
  return { ...mount, VolumeOptions }
}

/** The options of log and volume drivers whose values are kept: size limits, modes and the type of file system. */
const harmlessOptions = /^(type|max-size|max-file|compress|mode|max-buffer-size)$/

const plainDriver = ({ Name, Options }: Driver): Driver => ({
  ...(Name !== undefined && { Name }),
  ...(Options && { Options: keep(Options, (name) => harmlessOptions.test(name)) }),
})

/**
 * Keeps the values of Docker's stack labels, and of Drydock's labels that steer the managers. Other labels lose their
 * values.
 */
export function ownLabels(labels: Labels): Labels {
  // The container and hooks labels are dropped entirely: they may hold secrets, and managers refuse them without a
  // value.
  const { [containerLabel.name]: _keys, [hooksLabel.name]: _hooks, ...others } = labels
  return keep(
    others,
    (name, value) =>
      name.startsWith("com.docker.stack.") ||
      name === dependsOnLabel.name ||
      name === volumeLabel ||
      (name === rollbackLabel && isRollbackChoice(value)) ||
      (name.startsWith("drydock.") && (value === "true" || isVolumePolicy(value))),
  )
}

/**
 * Keeps the values of a node's labels, which constraints need, unless they are long, have unusual characters, or have
 * the name of a secret.
 */
export const harmlessLabels = (labels: Labels): Labels =>
  keep(labels, (name, value) => !/pass|secret|token|key/i.test(name) && /^[\w.:/-]{0,24}$/.test(value))

const keep = (values: Labels, isHarmless: (name: string, value: string) => boolean): Labels =>
  Object.fromEntries(Object.entries(values).map(([name, value]) => [name, isHarmless(name, value) ? value : ""]))

/** Reduces a variable's value to the services that it names: "DB=postgres://admin:pw@db:5432/shop" becomes "DB=db". */
function withHostsOnly(pair: string, hosts: ReadonlySet<string>): string {
  const at = pair.indexOf("=")
  if (at < 0) return pair
  const words = pair.slice(at + 1).split(/[^\w.-]+/)
  return `${pair.slice(0, at)}=${words.filter((word) => hosts.has(word)).join(",")}`
}
