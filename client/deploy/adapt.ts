// Rewrites the keys of a project that mean something only on one host.
import { nodeAt } from "../../compose/document.ts"
import { mapServices } from "../../compose/engine/project.ts"
import type { ComposeError } from "../../compose/errors.ts"
import type { Network, Project, Service } from "../../compose/spec/types.ts"
import { isOnDrive } from "../../core/client-path.ts"
import type { Labels } from "../../core/model/common.ts"
import { closedNetworkLabel } from "../../core/model/labels/project-labels.ts"
import { scope } from "../../core/model/stack.ts"
import { type DeployableProject, type KeyPath, refusalAt } from "./load.ts"
import { pathVolumes, type ShippedFiles, withPathMounts } from "./mounts.ts"
import { withPathLabels } from "./path-labels.ts"
import type { ProjectPath } from "./paths.ts"

export interface Shipments {
  /** The shipped images, by service. */
  readonly images: ReadonlyMap<string, { readonly name: string; readonly hasHealthCheck?: boolean }>
  /** The shipped files, by the name of the path. */
  readonly files: ReadonlyMap<string, ShippedFiles>
}

export function adaptProject(
  loaded: DeployableProject,
  paths: ReadonlyArray<ProjectPath>,
  shipped: Shipments,
): Project {
  const { project } = loaded
  const adapted = mapServices(project, (service, key) => {
    const { build: _, container_name: __, volumes_from: ___, ...rest } = withAliases(project, service, key)
    const image = shipped.images.get(key)?.name
    const withMounts = withPathMounts(image ? withImage(rest, image) : rest, key, paths, shipped.files)
    // Unlike a stack file, an override file may disable a health check that has a test.
    const health = service.healthcheck?.disable ? { healthcheck: { disable: true } } : {}
    return withPathLabels({ ...withMounts, ...health }, key, paths)
  })
  // A secret that only a build uses stays on the user's machine.
  const mounted = [...project.services.values()].flatMap(({ secrets = [] }) => secrets.map(({ source }) => source))
  return {
    ...adapted,
    secrets: new Map([...project.secrets].filter(([key]) => mounted.includes(key))),
    volumes: new Map([...project.volumes, ...pathVolumes(project.name, paths, shipped.files)]),
    networks: new Map([...project.networks].map(([key, network]) => [key, asOverlay(network)])),
  }
}

/** Sets a service's image, also in those `pre_start` steps to which the loader has given the same image. */
function withImage(service: Service, image: string): Service {
  const pre_start = service.pre_start?.map((step) => (step.image === service.image ? { ...step, image } : step))
  return { ...service, image, ...(pre_start && { pre_start }) }
}

/**
 * Adds network aliases, because on one host a service is also found by its container's name, its host name, and the
 * aliases in `links`.
 */
function withAliases({ services }: Project, service: Service, key: string): Service {
  const links = [...services.values()].flatMap(({ links = [] }) => links.map((link) => link.split(":")))
  const linked = links.map(([target, alias]) => (target === key ? alias : undefined))
  const names = [service.container_name, service.hostname, ...linked].flatMap((name) =>
    name && name !== key && !name.includes("{{") ? name : [],
  )
  if (names.length === 0 || service.networks === undefined) return service
  const networks = [...service.networks].map(
    ([name, own]) => [name, { ...own, aliases: [...new Set([...(own?.aliases ?? []), ...names])] }] as const,
  )
  return { ...service, networks: new Map(networks) }
}

function asOverlay(network: Network): Network {
  const { external, driver = "bridge", name } = network
  if (external || driver !== "bridge") return network
  // A swarm allows no dots in the name.
  return { ...network, driver: "overlay", ...(name && { name: name.replaceAll(".", "-") }) }
}

/**
 * The labels that name the networks with `attachable: false`. A network's spec cannot tell an explicit false from the
 * default, so the project's services carry these labels.
 */
export function closedNetworkLabels({ project, root }: DeployableProject, namespace: string): Labels {
  // The loader drops a false value, as compose does.
  const isSet = (key: string): boolean => nodeAt(root, ["networks", key, "attachable"])?.kind === "scalar"
  const closed = [...project.networks].filter(([key, { attachable }]) => !attachable && isSet(key))
  const names = closed.map(([key, network]) => asOverlay(network).name ?? scope(namespace, key))
  return Object.fromEntries(names.map((name) => [closedNetworkLabel + name, "true"]))
}

const unsupported: ReadonlyArray<readonly [key: keyof Service, instead: string]> = [
  ["volumes_from", "mount a named volume in both services. They then run on one node"],
  ["external_links", "put both on one external overlay network, and use the other's name"],
  ["provider", "run the provider's service separately, and pass its address in a variable"],
  ["models", "run the model as a service, and pass its address in a variable"],
  ["use_api_socket", "mount /var/run/docker.sock"],
]

const fixedAddresses = ["ipv4_address", "ipv6_address"] as const

/** The keys of a service that `impossibleKeys` refuses, whatever their value. */
export const refusedKeys: ReadonlyArray<string> = [
  ...unsupported.map(([key]) => key),
  ...fixedAddresses.map((key) => `networks.*.${key}`),
]

/** Refuses the keys that cannot work on a cluster, and without which the project would start, but not work. */
export function impossibleKeys(loaded: DeployableProject): ReadonlyArray<ComposeError> {
  const refusals: Array<ComposeError> = []
  for (const [name, service] of loaded.project.services) {
    const refuse = (path: KeyPath, instead: string): void => {
      const message = `service ${name}: ${path.at(-1)} cannot work on a cluster`
      refusals.push(refusalAt(loaded, ["services", name, ...path], message, instead))
    }
    for (const [key, instead] of unsupported) if (service[key]) refuse([key], instead)
    for (const [network, own] of service.networks ?? [])
      for (const key of fixedAddresses)
        if (own?.[key]) refuse(["networks", network, key], `remove it, and let others connect to the name ${name}`)
  }

  for (const { service, index, source, isOfProject } of loaded.binds) {
    if (isOfProject || !isOnDrive(source)) continue
    const message = `service ${service}: ${source} is a Windows path, which no node has`
    const hint = "write it relative to the project, or write the path that it has on the nodes"
    refusals.push(refusalAt(loaded, ["services", service, "volumes", index], message, hint))
  }
  return refusals
}
