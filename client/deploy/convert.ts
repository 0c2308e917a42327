import * as Result from "effect/Result"
import type { StackTarget } from "../../compose/convert/project/target.ts"
import { convertStack, type StackSpecs } from "../../compose/convert.ts"
import { imageOf as imageInFile } from "../../compose/engine/project.ts"
import type { ComposeError } from "../../compose/errors.ts"
import type { LoadedStack, ReadFile } from "../../compose/load.ts"
import { stackOf } from "../../compose/spec/stack.ts"
import { taggedImage } from "../../core/image-name.ts"
import { checkLabel } from "../../core/model/check.ts"
import type { Labels } from "../../core/model/common.ts"
import { pathKey } from "../../core/model/data/project-files.ts"
import { needsItsData } from "../../core/model/data/servers.ts"
import { isJobMode, modeOf } from "../../core/model/defaults.ts"
import { copiedLabel } from "../../core/model/labels/own-labels.ts"
import {
  containerNameLabel,
  earlyNamesLabel,
  imageNameLabel,
  rotateLogsLabel,
} from "../../core/model/labels/project-labels.ts"
import { volumeLabel } from "../../core/model/labels/volume-labels.ts"
import { mountsOf } from "../../core/model/mounts.ts"
import type { Platform } from "../../core/model/node.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { isShipped } from "../../core/model/shipped-image.ts"
import { descope, scope } from "../../core/model/stack.ts"
import { adaptProject, closedNetworkLabels, impossibleKeys, type Shipments } from "./adapt.ts"
import { splitVolumes, withFollowingVolumes, withRestartDefault, withSafeUpdates } from "./defaults.ts"
import { withHostFolders } from "./host-folders.ts"
import { withIgnoredKeys } from "./ignored-keys.ts"
import { type DeployableProject, refusalAt } from "./load.ts"
import type { ProjectPath } from "./paths.ts"
import type { PresentService } from "./present.ts"
import { withProxySupport } from "./proxies.ts"
import { withLiteralVariables } from "./variables.ts"

export interface ProjectOptions {
  readonly namespace: string
  readonly paths: ReadonlyArray<ProjectPath>
  readonly shipped: Shipments
  readonly readFile: ReadFile
  readonly target?: StackTarget
  readonly present?: ReadonlyArray<PresentService>
  /** Labels for all services. */
  readonly labels?: Labels
  /** The only platform on which a service may run, by service. */
  readonly platforms?: ReadonlyMap<string, Platform>
  /** The value of `copiedLabel`, by service. */
  readonly copied?: ReadonlyMap<string, string>
}

export interface ConvertedProject {
  readonly stack: LoadedStack
  /** The keys that have no effect on a cluster. */
  readonly ignored: ReadonlyArray<string>
  /** The stack's specs, or undefined if an error has stopped the conversion. */
  readonly specs: StackSpecs | undefined
  readonly refusals: ReadonlyArray<ComposeError>
}

/** Whether a key that a stack ignores is honoured by this deploy, or makes no difference. */
export const isHandledKey = (key: string): boolean =>
  /^(build\b.*|links|expose|platform|pull_policy|attach|develop|container_name|restart|volumes\.bind\.create_host_path|ports\.(name|app_protocol))$/.test(
    key,
  )

/** Converts a project to a stack, with the defaults of `drydock deploy`. */
export function convertProject(loaded: DeployableProject, options: ProjectOptions): ConvertedProject {
  const { namespace, paths, shipped, platforms } = options
  const stack = stackOf({ ...loaded, project: adaptProject(loaded, paths, shipped) })
  const converted = convertStack(stack, { ...options, shipsFiles: true })
  const refusals = [...impossibleKeys(loaded)]
  if (Result.isFailure(converted))
    return { stack, ignored: [], specs: undefined, refusals: [...refusals, ...converted.failure] }

  const copies = paths.flatMap(({ name, treatment }) => (treatment === "ship" ? scope(namespace, pathKey(name)) : []))
  const services = withFollowingVolumes(
    converted.success.services.map((plain) => {
      const key = descope(namespace, plain.Name)
      const spec = withComposeMeanings(withOwnCopies(plain, copies), loaded, options)
      // A `pre_start` job that has its service's image needs that service's platform.
      const [builder = key] = [...shipped.images].find(([, { name }]) => name === imageOf(spec)) ?? []
      const placed = onPlatform(spec, platforms?.get(key) ?? platforms?.get(builder))
      const deployed = options.present?.find((service) => service.spec.Name === spec.Name)?.spec
      const named = withCopiedLabel(withImageName(placed, key, loaded, deployed), options.copied?.get(key), deployed)
      const proxied = withProxySupport(named, key, loaded.project, deployed)
      return withSafeUpdates(proxied, shipped.images.get(key)?.hasHealthCheck)
    }),
  )
  const dropped = (converted.success.dropped ?? []).filter(({ key }) => !isHandledKey(key))
  // Without a cluster, nothing is known about what its nodes allow.
  for (const { service, key, reason } of options.target ? dropped : []) {
    if (key === checkLabel) continue
    if (key === "network_mode" && loaded.project.services.get(service)?.network_mode === "bridge") continue
    const message = `service ${service} cannot have ${key}: ${reason}`
    refusals.push(
      refusalAt(loaded, ["services", service, ...key.split(".")], message, "remove the key to deploy without it"),
    )
  }
  for (const spec of services) refusals.push(...splitRefusals(loaded, descope(namespace, spec.Name), spec, services))

  const ignored = [
    ...[...stack.ignored.unsupported, ...stack.ignored.deprecated].filter((key) => !isHandledKey(key)),
    ...dropped.flatMap(({ key, service }) => (key === checkLabel ? [] : `${key} of ${service}`)),
    ...[...loaded.project.services].flatMap(([key, { platform }]) =>
      platform && !shipped.images.has(key) ? `platform of ${key}` : [],
    ),
  ]
  const labelled = services.map((spec) => withIgnoredKeys(spec, ignored))
  return { stack, ignored, specs: { ...converted.success, services: labelled, dropped }, refusals }
}

/** Adjusts a spec where a swarm would read the same file differently from docker compose. */
function withComposeMeanings(spec: ServiceSpec, loaded: DeployableProject, options: ProjectOptions): ServiceSpec {
  const { namespace, present = [], labels } = options
  const own = present.find((service) => service.spec.Name === spec.Name)
  const closed = closedNetworkLabels(loaded, namespace)
  const name = loaded.project.services.get(descope(namespace, spec.Name))?.container_name
  const wouldRerun = own && isJobMode(modeOf(spec)) && !own.spec.Labels?.[containerNameLabel]
  const named = name && !wouldRerun ? { [containerNameLabel]: name } : {}
  const labelled = {
    ...spec,
    Labels: { [earlyNamesLabel]: "true", [rotateLogsLabel]: "true", ...closed, ...named, ...labels, ...spec.Labels },
  }
  const literal = withLiteralVariables(
    labelled,
    present.map((service) => service.spec),
  )
  const mounted = withHostFolders(literal, loaded, namespace, present)
  return withRestartDefault(mounted, descope(namespace, spec.Name), loaded.project, own)
}

/**
 * Adds the label with the image's name in the file. A service from before this label only gets it with its next image,
 * so that an unchanged project stays unchanged.
 */
function withImageName(
  spec: ServiceSpec,
  key: string,
  { project }: DeployableProject,
  deployed?: ServiceSpec,
): ServiceSpec {
  if (!isShipped(imageOf(spec)) || !project.services.has(key)) return spec
  const earlier = deployed?.Labels?.[imageNameLabel]
  // A job with an unchanged image keeps its label, because a changed label would run it again.
  const isKept = deployed && imageOf(deployed) === imageOf(spec) && (!earlier || isJobMode(modeOf(spec)))
  const name = isKept ? earlier : taggedImage(imageInFile(project, key))
  return name ? { ...spec, Labels: { ...spec.Labels, [imageNameLabel]: name } } : spec
}

/** Adds `copiedLabel`. It changes only with the image, so that an unchanged project stays unchanged. */
function withCopiedLabel(spec: ServiceSpec, copied: string | undefined, deployed?: ServiceSpec): ServiceSpec {
  const value = deployed && imageOf(deployed) === imageOf(spec) ? deployed.Labels?.[copiedLabel] : copied
  return value && isShipped(imageOf(spec)) ? { ...spec, Labels: { ...spec.Labels, [copiedLabel]: value } } : spec
}

export const imageOf = ({ TaskTemplate }: ServiceSpec): string => TaskTemplate.ContainerSpec?.Image ?? ""

/**
 * Removes the volume's name from the mounts of shipped files. A volume without a name has no home unless a container
 * writes to it.
 */
function withOwnCopies(spec: ServiceSpec, copies: ReadonlyArray<string>): ServiceSpec {
  const Mounts = mountsOf(spec).map(({ Source, ...mount }) =>
    Source === undefined || copies.includes(Source) ? mount : { ...mount, Source },
  )
  if (Mounts.length === 0) return spec
  return {
    ...spec,
    TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: { ...spec.TaskTemplate.ContainerSpec, Mounts } },
  }
}

export function onPlatform(spec: ServiceSpec, platform: Platform | undefined): ServiceSpec {
  const { TaskTemplate } = spec
  if (platform === undefined) return spec
  return { ...spec, TaskTemplate: { ...TaskTemplate, Placement: { ...TaskTemplate.Placement, Platforms: [platform] } } }
}

const splitRefusals = (loaded: DeployableProject, key: string, spec: ServiceSpec, all: ReadonlyArray<ServiceSpec>) =>
  splitVolumes(spec, all).map(({ Target }) =>
    refusalAt(
      loaded,
      ["services", key, "volumes"],
      `service ${key}: its replicas share the data in ${Target}, and would get a different copy on each node`,
      needsItsData(spec)
        ? "set deploy.replicas to 1. Or for a replica set, mount a volume with {{.Task.Slot}} in its name. Each new volume starts empty"
        : `set deploy.replicas to 1, or add "${volumeLabel}.${Target}: per-node" to deploy.labels and the constraint node.hostname==NAME for the node with the data. If copies will do, the label is enough`,
    ),
  )
