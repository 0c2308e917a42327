// Service labels by which `drydock deploy` asks for compose's behaviour. To add one restarts no task.
import type { Labels } from "./common.ts"
import type { ContainerSpec } from "./container-spec.ts"

/** The service's name leads to tasks that are not healthy yet: for themselves, and for all while none is healthy. */
export const earlyNamesLabel = "drydock.early-names"

/** With the target of a bind mount: a node creates its source as a folder if it is missing. */
export const createPathLabel = "drydock.create-path:"

export function withCreatedPaths(spec: ContainerSpec, labels: Labels | undefined): ContainerSpec {
  if (!spec.Mounts?.some(({ Target }) => labels?.[createPathLabel + Target])) return spec
  const Mounts = spec.Mounts.map((mount) =>
    mount.Type === "bind" && labels?.[createPathLabel + mount.Target]
      ? { ...mount, BindOptions: { ...mount.BindOptions, CreateMountpoint: true } }
      : mount,
  )
  return { ...spec, Mounts }
}

/** The order `start-first` is only a default: an old task stops first if there is no room for both. */
export const mayStopFirstLabel = "drydock.may-stop-first"

/** New containers get `rotatedLog`, unless the service, the cluster or the node's engine has its own setting. */
export const rotateLogsLabel = "drydock.rotate-logs"

export const rotatedLog = { Name: "json-file", Options: { "max-size": "10m", "max-file": "3" } } as const
