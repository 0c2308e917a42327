// Service labels by which `drydock deploy` asks for compose's behaviour. To add one restarts no task.
import type { Labels } from "../common.ts"
import type { ContainerSpec, Mount } from "../container-spec.ts"
import { oneOffLabel } from "../lifecycle.ts"
import type { NetworkCreate } from "../network.ts"
import type { ServiceSpec } from "../service.ts"
import { stackNameOf } from "../stack.ts"

/** The service's name resolves to a task's own address for that task, and to starting tasks while none is healthy. */
export const earlyNamesLabel = "drydock.early-names"

/** With the name of a network for which the project's file says `attachable: false`. */
export const closedNetworkLabel = "drydock.closed-network:"

/**
 * Whether this service lets nodes with a task start containers on its project's network; undefined for any other
 * network. The network itself cannot say so, because one that is deployed cannot be changed.
 */
export function opensNetwork({ Labels = {} }: ServiceSpec, network: NetworkCreate): boolean | undefined {
  const stack = stackNameOf(network)
  if (!isOfProject(Labels) || stack === undefined || stack !== stackNameOf({ Labels })) return undefined
  return Labels[closedNetworkLabel + network.Name] === undefined
}

/** One service closes a network, since others may be left from an earlier file. `answers`: those of `opensNetwork`. */
export const isOpenNetwork = (answers: ReadonlyArray<boolean | undefined>): boolean =>
  answers.includes(true) && !answers.includes(false)

/** With the target of a bind mount: a node creates its source as a folder if it is missing. */
export const createPathLabel = "drydock.create-path:"

/** Paths that only describe their host, and that some distributions lack. */
export const optionalPath = /^\/(etc\/(timezone|localtime|machine-id)|usr\/share\/zoneinfo|lib\/modules)(\/|$)/

/** On the container of a project. Compose would put an empty folder at such a path, which harms the host. */
const optionalPathsLabel = "drydock.optional-paths"

/** Whether a container is created without this mount if its node lacks the source. */
export const isOptionalMount = ({ Labels }: ContainerSpec, { Source = "" }: Mount): boolean =>
  Labels?.[optionalPathsLabel] === "true" && optionalPath.test(Source)

function withOptionalPaths(spec: ContainerSpec, labels: Labels = {}): ContainerSpec {
  const isOfCompose = isOfProject(labels) || oneOffLabel in labels
  if (!isOfCompose || !spec.Mounts?.some(({ Source = "" }) => optionalPath.test(Source))) return spec
  return { ...spec, Labels: { ...spec.Labels, [optionalPathsLabel]: "true" } }
}

/** Tells the engine what to do about paths that its host lacks. */
export function withCreatedPaths(given: ContainerSpec, labels: Labels | undefined): ContainerSpec {
  const spec = withOptionalPaths(given, labels)
  if (!spec.Mounts?.some(({ Target }) => labels?.[createPathLabel + Target])) return spec
  const Mounts = spec.Mounts.map((mount) =>
    mount.Type === "bind" && labels?.[createPathLabel + mount.Target]
      ? { ...mount, BindOptions: { ...mount.BindOptions, CreateMountpoint: true } }
      : mount,
  )
  return { ...spec, Mounts }
}

/** What the project's file calls an image that was shipped under another name. */
export const imageNameLabel = "drydock.image-name"

/** The `container_name` in the project's file, by which `exec` and `logs` find the service. */
export const containerNameLabel = "drydock.container-name"

/** The order `start-first` is only a default: an old task stops first if there is no room for both. */
export const mayStopFirstLabel = "drydock.may-stop-first"

/** New containers get `rotatedLog`, unless the service, the cluster or the node's engine has its own setting. */
export const rotateLogsLabel = "drydock.rotate-logs"

export const rotatedLog = { Name: "json-file", Options: { "max-size": "10m", "max-file": "3" } } as const

/** Whether `drydock deploy` has made the service with these labels. */
export const isOfProject = (labels: Readonly<Record<string, string>> = {}): boolean =>
  labels[earlyNamesLabel] !== undefined
