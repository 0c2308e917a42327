import { endpoints } from "../../compose/engine/container-body.ts"
import { labels } from "../../compose/engine/labels.ts"
import type { Operation } from "../../compose/engine/operation.ts"
import type { ProjectContainer } from "../../compose/engine/state.ts"
import { drydockVersion } from "../../core/version.ts"
import type { Cli } from "../cli.ts"
import { at } from "../client/engine-client.ts"
import { CliError, isNotFound, ResponseError } from "../errors.ts"
import { buildImage } from "./build-image.ts"
import { createContainer } from "./create-container.ts"
import { runHooks } from "./hooks.ts"
import { networkHashOf, type OpenProject, volumeHashOf } from "./open.ts"
import { pullFor } from "./pull-for.ts"
import { ignoring, stop } from "./stop.ts"
import { waitFor } from "./wait-for.ts"

export interface PerformOptions {
  /** Seconds that containers get to end; their own time if not given. */
  readonly timeout?: number | undefined
  /** Nothing is printed of builds and pulls. */
  readonly quiet?: boolean
}

/** What an operation may say instead of that it is done. */
export type Outcome = string | undefined

/** Asks the engine for one thing, and waits until it is done. */
export async function perform(
  cli: Cli,
  opened: OpenProject,
  operation: Operation,
  { timeout, quiet = false }: PerformOptions,
): Promise<Outcome> {
  const { engine } = cli
  const { project } = opened
  switch (operation.op) {
    case "keep":
      return
    case "create network":
      await engine.post("/networks/create", { body: networkBody(project, operation) })
      for (const container of operation.reconnect ?? []) await reconnect(cli, opened, operation.name, container)
      return
    case "create volume":
      await engine.post("/volumes/create", { body: volumeBody(project, operation) })
      return
    case "pull":
      return pullFor(cli, opened, operation.service, operation.image, quiet)
    case "build":
      return buildImage(cli, opened, operation.service, { quiet })
    case "create container":
      await createContainer(cli, opened, operation)
      return
    case "start":
      await engine.post(at("containers", operation.name, "/start"))
      return runHooks(cli, project.services.get(operation.service), operation.service, "post_start", operation.name)
    case "stop":
      return stop(cli, opened, operation, timeout)
    case "remove":
      return ignoring(404, () =>
        engine.delete(at("containers", operation.id), {
          query: { force: 1, v: operation.volumes ? 1 : undefined },
        }),
      )
    case "wait":
      return waitFor(cli, opened, operation)
    case "replace network":
      for (const { id } of operation.reconnect)
        await engine.post(at("networks", operation.name, "/disconnect"), { body: { Container: id, Force: true } })
      await engine.delete(at("networks", operation.name))
      return
    case "remove network":
      return removeUnused(() => engine.delete(at("networks", operation.name)))
    case "remove volume":
      return removeUnused(() => engine.delete(at("volumes", operation.name)))
    case "remove image":
      return removeUnused(() => engine.delete(at("images", operation.name)))
  }
}

/** Puts a container on a network that was made anew, with its names there. */
async function reconnect(
  cli: Cli,
  { project }: OpenProject,
  network: string,
  { id, name, service: key }: ProjectContainer,
): Promise<void> {
  const own: Readonly<Record<string, object>> = endpoints(project, key, project.services.get(key) ?? {}, name)
  const body = { Container: id, EndpointConfig: own[network] }
  await cli.engine.post(at("networks", network, "/connect"), { body })
}

/** What somebody else uses stays. */
async function removeUnused(act: () => Promise<void>): Promise<Outcome> {
  try {
    await act()
    return
  } catch (error) {
    if (isNotFound(error)) return "Warning: No resource found to remove"
    if (!(error instanceof ResponseError) || (error.status !== 403 && error.status !== 409)) throw error
    return "Resource is still in use"
  }
}

interface Key {
  readonly key: string
  readonly name: string
}

const own = (name: string) => ({ [labels.project]: name, [labels.version]: drydockVersion })

function networkBody({ name: projectName, networks }: OpenProject["project"], { key, name }: Key): object {
  const network = networks.get(key) ?? {}
  const { driver, driver_opts, internal, attachable, enable_ipv4, enable_ipv6, ipam } = network
  const Config = ipam?.config?.map(({ subnet, gateway, ip_range, aux_addresses }) => ({
    ...{ Subnet: subnet, Gateway: gateway, IPRange: ip_range },
    AuxiliaryAddresses: aux_addresses && Object.fromEntries(aux_addresses),
  }))
  return {
    ...{ Name: name, Driver: driver, Internal: internal, Attachable: attachable },
    ...{ EnableIPv4: enable_ipv4, EnableIPv6: enable_ipv6 },
    Options: driver_opts && Object.fromEntries(driver_opts),
    ...(Config && { IPAM: { Driver: ipam?.driver ?? "default", Config } }),
    Labels: {
      ...Object.fromEntries(network.labels ?? []),
      ...{ ...own(projectName), [labels.network]: key, [labels.configHash]: networkHashOf(network) },
    },
  }
}

function volumeBody({ name: projectName, volumes }: OpenProject["project"], { key, name }: Key): object {
  const volume = volumes.get(key) ?? {}
  const { driver, driver_opts } = volume
  return {
    ...{ Name: name, Driver: driver, DriverOpts: driver_opts && Object.fromEntries(driver_opts) },
    Labels: {
      ...Object.fromEntries(volume.labels ?? []),
      ...{ ...own(projectName), [labels.volume]: key, [labels.configHash]: volumeHashOf(volume) },
    },
  }
}

/** External networks and volumes must be there before anything is made. */
export async function checkExternal(
  cli: Cli,
  { project }: OpenProject,
  services: ReadonlyArray<string>,
): Promise<void> {
  const used = services.flatMap((key) => project.services.get(key) ?? [])
  const exists = async (kind: "networks" | "volumes", name: string): Promise<boolean> => {
    try {
      await cli.engine.get(at(kind, name))
      return true
    } catch (error) {
      if (!isNotFound(error)) throw error
      return false
    }
  }
  for (const [key, { name = key, external }] of project.networks)
    if (external && used.some(({ networks }) => networks?.has(key)) && !(await exists("networks", name)))
      throw new CliError(`network ${name} declared as external, but could not be found`)
  for (const [key, { name = key, external }] of project.volumes)
    if (
      external &&
      used.some(({ volumes }) => volumes?.some(({ source }) => source === key)) &&
      !(await exists("volumes", name))
    )
      throw new CliError(`external volume ${JSON.stringify(name)} not found`)
}
