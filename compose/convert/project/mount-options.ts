import type { Mount } from "../../../core/model/container-spec.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import type { ServiceKeys } from "./service-keys.ts"

/** Adds the options of mounts that only projects have: `tmpfs.mode` and `bind.recursive`. */
export function withMountOptions(spec: ServiceSpec, keys: ServiceKeys): ServiceSpec {
  const { ContainerSpec } = spec.TaskTemplate
  const Mounts = ContainerSpec?.Mounts?.map((mount): Mount => {
    if (mount.Type === "image")
      keys.refuse(
        "volumes.type",
        "a service cannot mount an image. Copy its files into the service's image, in the Dockerfile",
      )
    const { tmpfs, bind } = keys.service.volumes?.find(({ target }) => target === mount.Target) ?? {}
    if (tmpfs?.mode) return { ...mount, TmpfsOptions: { ...mount.TmpfsOptions, Mode: Number(tmpfs.mode) } }
    if (bind?.recursive === "disabled")
      return { ...mount, BindOptions: { Propagation: "rprivate", ...mount.BindOptions, NonRecursive: true } }
    const reason = 'a service can only have "enabled" or "disabled"'
    if (bind?.recursive === "readonly") keys.refuse("volumes.bind.recursive", reason)
    if (bind?.recursive === "writable") keys.drop("volumes.bind.recursive", reason)
    return mount
  })
  return Mounts
    ? { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: { ...ContainerSpec, Mounts } } }
    : spec
}
