// Service labels by which `drydock deploy` asks for compose's behaviour. Adding one restarts no task.
import type { Labels } from "../common.ts"
import type { ContainerSpec, Mount } from "../container-spec.ts"
import { oneOffLabel } from "../lifecycle.ts"
import type { NetworkCreate } from "../network.ts"
import type { ServiceSpec } from "../service.ts"
import { stackNameOf } from "../stack.ts"

/**
 * The label that makes a service's name resolve early: for a task to its own address, and for others to starting tasks
 * while none is healthy.
 */
export const earlyNamesLabel = "drydock.early-names"

/** The prefix of a label, followed by the name of a network for which the project's file says `attachable: false`. */
export const closedNetworkLabel = "drydock.closed-network:"

/**
 * Whether this service allows standalone containers on its project's network, on the nodes where it has a task.
 * Undefined for any other network. The label is on the service, because a network cannot be changed once it is
 * deployed.
 */
export function opensNetwork({ Labels = {} }: ServiceSpec, network: NetworkCreate): boolean | undefined {
  const stack = stackNameOf(network)
  if (!isOfProject(Labels) || stack === undefined || stack !== stackNameOf({ Labels })) return undefined
  return Labels[closedNetworkLabel + network.Name] === undefined
}

/**
 * Whether a network is open, given each service's answer from `opensNetwork`. One "no" closes it, because the other
 * services may be left from an earlier file.
 */
export const isOpenNetwork = (answers: ReadonlyArray<boolean | undefined>): boolean =>
  answers.includes(true) && !answers.includes(false)

/**
 * The prefix of a label, followed by a bind mount's target. The node creates the mount's source as a folder if it is
 * missing.
 */
export const createPathLabel = "drydock.create-path:"

/** Paths that only describe their host, and that some distributions lack. */
export const optionalPath = /^\/(etc\/(timezone|localtime|machine-id)|usr\/share\/zoneinfo|lib\/modules)(\/|$)/

/**
 * The label of a project's container that may start without its optional paths. Compose would create an empty folder at
 * such a path, which harms the host.
 */
const optionalPathsLabel = "drydock.optional-paths"

/** Whether a container is created without this mount if its node lacks the source. */
export const isOptionalMount = ({ Labels }: ContainerSpec, { Source = "" }: Mount): boolean =>
  Labels?.[optionalPathsLabel] === "true" && optionalPath.test(Source)

function withOptionalPaths(spec: ContainerSpec, labels: Labels = {}): ContainerSpec {
  const isOfCompose = isOfProject(labels) || oneOffLabel in labels
  if (!isOfCompose || !spec.Mounts?.some(({ Source = "" }) => optionalPath.test(Source))) return spec
  return { ...spec, Labels: { ...spec.Labels, [optionalPathsLabel]: "true" } }
}

/** Adds the settings that tell the engine to create or to skip mounted paths which its host lacks. */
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

/** The label with the name that the project's file gives to an image which was shipped under another. */
export const imageNameLabel = "drydock.image-name"

/** The label with the `container_name` from the project's file, by which `exec` and `logs` find the service. */
export const containerNameLabel = "drydock.container-name"

/**
 * Marks a script with `restart: "no"`. A task whose program has failed is not replaced, but one that was interrupted is.
 * It is a label of the service, so that adding it does not run the script again.
 */
export const noRetryLabel = "drydock.no-retry"

/**
 * Marks a service whose order `start-first` is only a default: an old task stops first if there is no capacity for both.
 */
export const mayStopFirstLabel = "drydock.may-stop-first"

/**
 * The label that gives new containers `rotatedLog`, unless the service, the cluster or the node's engine has its own
 * setting.
 */
export const rotateLogsLabel = "drydock.rotate-logs"

export const rotatedLog = { Name: "json-file", Options: { "max-size": "10m", "max-file": "3" } } as const

/** Whether `drydock deploy` has made the service with these labels. */
export const isOfProject = (labels: Readonly<Record<string, string>> = {}): boolean =>
  labels[earlyNamesLabel] !== undefined
