import { millisToNanos, seconds } from "../../../core/instant.ts"
import type { Service, ServiceSpec } from "../../../core/model/service.ts"
import type { VolumePolicy } from "../../../core/model/volume.ts"
import { nth } from "../../../sim/actions/cluster-row.ts"
import { specOf } from "../../../sim/chaos/cluster/specs.ts"
import type { World } from "../../../sim/world/world.ts"

export const policyLabel = "drydock.volume"

/** A label of writers' containers, which stays the same when their service is renamed. */
export const roleLabel = "role"

export const toolImage = "busybox:1"

const slotTemplate = "{{.Task.Slot}}"
const slots = [1, 2, 3]

/** The volumes of each writer: two that move together, one that is shared on purpose, one per slot, and a single one. */
export const writerVolumes = [["data", "logs"], ["data"], [`part-${slotTemplate}`], ["files"]]

const expandSlots = (source: string, slot?: number): ReadonlyArray<string> =>
  (slot === undefined ? slots : [slot]).map((one) => source.replace(slotTemplate, String(one)))

export const volumeNames: ReadonlySet<string> = new Set(writerVolumes.flat().flatMap((source) => expandSlots(source)))

/** The names of the volumes that one slot of a service mounts, or all its slots. */
export const mountedVolumes = ({ TaskTemplate }: ServiceSpec, slot?: number): ReadonlyArray<string> =>
  (TaskTemplate.ContainerSpec?.Mounts ?? []).flatMap(({ Source = "" }) => expandSlots(Source, slot))

/** One of the volumes of the writer that `n` selects. */
export function pickVolume(n: number): string {
  const names = (nth(writerVolumes, n) ?? []).flatMap((source) => [
    ...expandSlots(source, 1),
    ...expandSlots(source, 2),
  ])
  return nth(names, Math.floor(n / writerVolumes.length)) ?? ""
}

export const roleName = (n: number): string => `writer${n % writerVolumes.length}`

const readRole = (spec: ServiceSpec): string | undefined => spec.TaskTemplate.ContainerSpec?.Labels?.[roleLabel]

export const isWriter = (spec: ServiceSpec): boolean => readRole(spec) !== undefined

/** The writer that `n` selects, whatever it is called now. */
export const findWriter = (world: World, n: number): Service | undefined =>
  [...(world.bestStore()?.all("services") ?? [])].find(({ Spec }) => readRole(Spec) === roleName(n))

export const withPolicy = (spec: ServiceSpec, policy: VolumePolicy | undefined): ServiceSpec => ({
  ...spec,
  Labels: policy === undefined ? {} : { [policyLabel]: policy },
})

/**
 * A container that is slow to stop. As its first process, sleep ignores SIGTERM, so it writes until its grace period
 * ends.
 */
const slowToStop = { Image: toolImage, Command: ["sleep", "86400"], StopGracePeriod: millisToNanos(seconds(4)) }

/** The spec of a writer, without the label `drydock.volume`. `n` selects the writer, and `m` its variant. */
export function writerSpec(n: number, m: number): ServiceSpec {
  const sources = nth(writerVolumes, n) ?? []
  const { UpdateConfig, TaskTemplate } = specOf(0, m, [])
  const hasSlots = sources.some((source) => source.includes(slotTemplate))
  // Two services that share a volume could exclude each other's nodes.
  const isSecondUser = sources === writerVolumes[1]
  return {
    Name: roleName(n),
    TaskTemplate: {
      ContainerSpec: {
        ...TaskTemplate.ContainerSpec,
        ...(m % 5 < 2 && slowToStop),
        Labels: { [roleLabel]: roleName(n) },
        // With the same mount point, the second user would look like the first under another name.
        Mounts: sources.map((Source, i) => ({ Type: "volume", Source, Target: isSecondUser ? "/share" : `/data${i}` })),
      },
      RestartPolicy: { Delay: millisToNanos((m % 3) * 500) },
      ...(!isSecondUser && { Placement: TaskTemplate.Placement }),
    },
    Mode: { Replicated: { Replicas: hasSlots ? 1 + (m % 2) : 1 } },
    ...(UpdateConfig && { UpdateConfig }),
  }
}

const readOnly = (Source: string) => [{ Type: "volume", Source, Target: "/data", ReadOnly: true } as const]

/** A job that reads a volume, on `host` or anywhere. */
export const backupJobSpec = (volume: string, host: string | undefined): ServiceSpec => ({
  Name: "backup",
  TaskTemplate: {
    ContainerSpec: { Image: toolImage, Command: ["sleep", "2"], Mounts: readOnly(volume) },
    Placement: { Constraints: host === undefined ? [] : [`node.hostname == ${host}`] },
  },
  Mode: { ReplicatedJob: { MaxConcurrent: 1, TotalCompletions: 1 } },
})

/** A global service that reads a volume. */
export const agentSpec = (volume: string): ServiceSpec => ({
  Name: "agent",
  TaskTemplate: { ContainerSpec: { Image: "nginx:1.0", Mounts: readOnly(volume) } },
  Mode: { Global: {} },
})
