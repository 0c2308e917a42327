import { cleanPath } from "../../../../core/go/path.ts"
import { fromRfc3339, type Instant, zeroTime } from "../../../../core/instant.ts"
import { placeBelow, placeOfVolume } from "../../../../core/model/data/servers.ts"
import {
  directoryVariables,
  type ListedContainer,
  type ServerListing,
  type WriterListing,
} from "../../../../nodes/engine/writers.ts"
import { baseOf, isUp, type SimulatedContainer } from "../containers/container.ts"
import { hasVersionedData } from "../containers/policy.ts"
import type { SimulatedEngine } from "../simulated-engine.ts"

/** Lists a container and the others that may write to its data. Undefined if the container does not exist. */
export function listWriters(engine: SimulatedEngine, containerId: string, now: Instant): WriterListing | undefined {
  const containers = engine.containers()
  const own = containers.find(({ Id }) => Id === containerId)
  if (own === undefined) return undefined
  const describe = describer(engine, now)
  const isRelevant = (other: SimulatedContainer): boolean =>
    other.Volumes.some((name) => own.Volumes.includes(name)) ||
    (isRunning(other) && (other.Request.spec.ContainerSpec?.Mounts ?? []).length > 0)
  return { own: describe(own), others: containers.filter((other) => other !== own && isRelevant(other)).map(describe) }
}

export function listServers(engine: SimulatedEngine, place: string, now: Instant): ServerListing {
  const root = (place.startsWith("/") && engine.hostFacts(place).RealPath) || place
  return { root, containers: engine.containers().filter(isRunning).map(describer(engine, now)) }
}

function describer(engine: SimulatedEngine, now: Instant): (container: SimulatedContainer) => ListedContainer {
  const options = new Map(engine.volumes().map(({ Name, Options }) => [Name, Options]))

  return (container) => {
    const { Id, Name, Image, ImageID, Defaults = {}, Request, Settings, State } = container
    const { Command = [], Args = [], Env = [], Mounts = [] } = Request.spec.ContainerSpec ?? {}
    const names = [...container.Volumes]
    const mounts = Mounts.map(({ Type = "volume", Source = "", Target = "", ReadOnly, VolumeOptions }) => {
      const volume = Type === "volume" ? names.shift() : undefined
      const root = volume ? placeOfVolume(volume, options.get(volume)) : Source && engine.hostFacts(Source).RealPath
      const place = root ? placeBelow(root, VolumeOptions?.Subpath) : ""
      return { target: cleanPath(Target), place, isWritable: !ReadOnly, ...(volume && { volume }) }
    })
    const to = isUp(State) ? now : fromRfc3339(State.FinishedAt)
    return {
      id: Id,
      name: Name,
      labels: Request.labels,
      image: Image,
      imageId: ImageID,
      command: [...Command, ...Args],
      imageCommand: [...(Defaults.Entrypoint ?? []), ...(Defaults.Cmd ?? [])],
      imageVolumes: Object.keys(Defaults.Volumes ?? {}).map(cleanPath),
      env: directoryVariables([...Env, ...(Defaults.Env ?? []), ...versionedData(container)]),
      mounts,
      isRunning: isRunning(container),
      hasRestartPolicy: (Settings?.RestartPolicy?.Name || "no") !== "no",
      ...(State.StartedAt !== zeroTime && { ran: { from: fromRfc3339(State.StartedAt), to } }),
    }
  }
}

/** The PGDATA of the real image, for a container that mounts the folder which that image declares. */
function versionedData(container: SimulatedContainer): ReadonlyArray<string> {
  const home = "/var/lib/postgresql"
  const base = baseOf(container)
  const hasHome = container.Request.spec.ContainerSpec?.Mounts?.some(({ Target = "" }) => cleanPath(Target) === home)
  return hasHome && hasVersionedData(base) ? [`PGDATA=${home}/${/:(\d+)/.exec(base)?.[1] ?? 18}/docker`] : []
}

const isRunning = ({ State }: SimulatedContainer): boolean => isUp(State) || State.Status === "restarting"
