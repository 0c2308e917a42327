import type { ContainerRequest } from "../../../../nodes/engine/engine.ts"
import type { SimulatedContainer } from "../containers/container.ts"

/** A request with the mounts of other containers added, as `--volumes-from NAME:ro` does. */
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
