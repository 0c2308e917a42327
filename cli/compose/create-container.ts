import { type ContainerOptions, containerBody } from "../../compose/engine/container-body.ts"
import { labels } from "../../compose/engine/labels.ts"
import type { Operation } from "../../compose/engine/operation.ts"
import { containerName, imageOf } from "../../compose/engine/plan.ts"
import type { ProjectContainer } from "../../compose/engine/state.ts"
import type { Service } from "../../compose/spec/types.ts"
import { drydockVersion } from "../../core/version.ts"
import type { Cli } from "../cli.ts"
import { at } from "../client/engine-client.ts"
import { putContents } from "./contents.ts"
import { hashOf, type OpenProject } from "./open.ts"
import { stop } from "./stop.ts"

/** Makes a container; one that it replaces goes once the new one is there, and leaves it its unnamed volumes and its name. */
export async function createContainer(
  cli: Cli,
  opened: OpenProject,
  operation: Extract<Operation, { readonly op: "create container" }>,
): Promise<void> {
  const { engine } = cli
  const { service: key, number, name, replaces, renewVolumes } = operation
  const service = opened.project.services.get(key) ?? {}
  const own = { [labels.number]: String(number), [labels.oneOff]: "False", [labels.configHash]: hashOf(service) }
  if (replaces === undefined) {
    await makeContainer(cli, opened, key, service, { name, labels: own })
    return
  }
  const id = await makeContainer(cli, opened, key, service, {
    ...{
      name,
      as: `${replaces.id.slice(0, 12)}_${name}`,
      labels: { ...own, [labels.replace]: service.container_name ?? `${key}-${number}` },
    },
    ...(!renewVolumes && { heir: replaces }),
  })
  await stop(cli, opened, replaces)
  await engine.delete(at("containers", replaces.id), { query: { force: 1, v: renewVolumes ? 1 : undefined } })
  await engine.post(at("containers", id, "/rename"), { query: { name } })
}

interface Making {
  /** The container's name, also on its networks. */
  readonly name: string
  /** What it is called for now. */
  readonly as?: string
  readonly labels: Readonly<Record<string, string>>
  /** Its unnamed volumes go on in the new one. */
  readonly heir?: ProjectContainer
  /** Of the whole body, where it differs. */
  readonly more?: (body: ContainerBody) => object
}

export interface ContainerBody {
  readonly HostConfig: { readonly Mounts?: ReadonlyArray<{ readonly Target: string }> }
  readonly NetworkingConfig: { readonly EndpointsConfig: Readonly<Record<string, object>> }
}

/** Makes a container of a service, with the project's labels, and the contents of its secrets and configs. Its ID. */
export async function makeContainer(
  cli: Cli,
  opened: OpenProject,
  key: string,
  service: Service,
  { name, as = name, labels: own, heir, more = (body) => body }: Making,
): Promise<string> {
  const { engine } = cli
  const { project, files, directory } = opened
  const image = imageOf(project, key)
  const { Id: imageId } = await engine.get<{ readonly Id: string }>(at("images", image, "/json"))
  const dependencies = [...(service.depends_on ?? [])].map(
    ([other, { condition = "service_started", restart = false }]) => `${other}:${condition}:${restart}`,
  )
  const options: ContainerOptions = {
    ...{ name, image, containerOf: (other) => containerName(project, other, 1) },
    labels: {
      ...{ [labels.project]: project.name, [labels.service]: key, [labels.image]: imageId },
      ...{ [labels.version]: drydockVersion, [labels.configFiles]: files.join(",") },
      ...{ [labels.workingDir]: directory, [labels.dependsOn]: dependencies.join(",") },
      ...own,
    },
  }
  const body = more(containerBody(project, key, service, options) as ContainerBody) as ContainerBody
  const inherited = heir ? await unnamedVolumes(cli, heir, body) : []
  const isNew = ({ Target }: { readonly Target: string }) => !inherited.some((mount) => mount.Target === Target)
  const Mounts = [...(body.HostConfig.Mounts ?? []).filter(isNew), ...inherited]
  const networks = Object.entries(body.NetworkingConfig.EndpointsConfig)
  const { Id } = await engine.post<{ readonly Id: string }>("/containers/create", {
    query: { name: as, platform: service.platform },
    body: {
      ...body,
      HostConfig: { ...body.HostConfig, Mounts },
      NetworkingConfig: { EndpointsConfig: Object.fromEntries(networks.slice(0, 1)) },
    },
  })
  // Older engines take one network at a time.
  for (const [network, EndpointConfig] of networks.slice(1))
    await engine.post(at("networks", network, "/connect"), { body: { Container: Id, EndpointConfig } })
  await putContents(cli, opened, service, Id)
  return Id
}

/** The volumes that only this container had: the next one goes on with their data. */
async function unnamedVolumes(
  cli: Cli,
  { id }: ProjectContainer,
  body: ContainerBody,
): Promise<ReadonlyArray<{ readonly Target: string }>> {
  const { Mounts = [] } = await cli.engine.get<{
    readonly Mounts?: ReadonlyArray<{ readonly Type: string; readonly Name?: string; readonly Destination: string }>
  }>(at("containers", id, "/json"))
  const isNamed = (destination: string) =>
    body.HostConfig.Mounts?.some((mount) => mount.Target === destination && "Source" in mount)
  return Mounts.filter(
    ({ Type, Name = "", Destination }) => Type === "volume" && /^[0-9a-f]{64}$/.test(Name) && !isNamed(Destination),
  ).map(({ Name, Destination }) => ({ Type: "volume", Source: Name, Target: Destination }))
}
