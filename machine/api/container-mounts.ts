import type { Mount } from "../../core/model/container-spec.ts"
import type { ContainerRequest } from "../../nodes/engine/engine.ts"
import type { SimulatedContainer } from "../engine/container.ts"
import type { LocalVolume } from "../engine/mounts.ts"

/** What is mounted in a container, as list and inspect show it. */
export function mountPoints(
  { Request, Volumes }: SimulatedContainer,
  volumes: ReadonlyArray<LocalVolume>,
): ReadonlyArray<object> {
  const names = [...Volumes]
  return (Request.spec.ContainerSpec?.Mounts ?? []).map((mount) => {
    const type = mount.Type ?? "volume"
    if (type !== "volume") return point(mount, { Type: type, Source: type === "bind" ? (mount.Source ?? "") : "" })
    const Name = names.shift() ?? ""
    const volume = volumes.find((one) => one.Name === Name)
    return point(mount, { Type: type, Name, Source: volume?.Mountpoint ?? "", Driver: volume?.Driver ?? "local" })
  })
}

/** A container with what others have mounted, as `--volumes-from NAME:ro` asks for. */
export function withVolumesFrom(
  request: ContainerRequest,
  sources: ReadonlyArray<string>,
  find: (name: string) => SimulatedContainer | undefined,
): ContainerRequest {
  const { ContainerSpec = {} } = request.spec
  const Mounts = [...(ContainerSpec.Mounts ?? [])]
  for (const [name = "", mode] of sources.map((source) => source.split(":"))) {
    const { Request, Volumes = [] } = find(name) ?? {}
    const names = [...Volumes]
    for (const mount of Request?.spec.ContainerSpec?.Mounts ?? []) {
      const isVolume = (mount.Type ?? "volume") === "volume"
      const shared = {
        ...mount,
        ...(isVolume && { Source: names.shift() ?? "" }),
        ...(mode === "ro" && { ReadOnly: true }),
      }
      if (!Mounts.some(({ Target }) => Target === mount.Target)) Mounts.push(shared)
    }
  }
  return { ...request, spec: { ...request.spec, ContainerSpec: { ...ContainerSpec, Mounts } } }
}

const point = (mount: Mount, source: object): object => ({
  ...source,
  Destination: mount.Target ?? "",
  Mode: mount.Type === undefined || mount.Type === "volume" ? "z" : "",
  RW: mount.ReadOnly !== true,
  Propagation: mount.Type === "bind" ? (mount.BindOptions?.Propagation ?? "rprivate") : "",
})
