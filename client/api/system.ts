import type { Engine, RequestOptions } from "../engine-client.ts"
import type { TlsInfo } from "../types.ts"
import { type GoList, getList, getObject, type List, postObject } from "./call.ts"
import type { RemovedImage } from "./images.ts"

/** The response of GET /info, with the fields that are displayed. Durations are in nanoseconds. */
export interface Info {
  readonly ID?: string
  readonly Name?: string
  readonly SystemTime?: string
  readonly Containers?: number
  readonly ContainersRunning?: number
  readonly ContainersPaused?: number
  readonly ContainersStopped?: number
  readonly Images?: number
  readonly ServerVersion?: string
  readonly Driver?: string
  readonly DriverStatus?: ReadonlyArray<readonly [string, string]> | null
  readonly LoggingDriver?: string
  readonly CgroupDriver?: string
  readonly CgroupVersion?: string
  readonly Plugins?: Readonly<Record<"Volume" | "Network" | "Authorization" | "Log", ReadonlyArray<string> | null>>
  readonly Swarm?: SwarmInfo
  readonly Runtimes?: Readonly<Record<string, unknown>> | null
  readonly DefaultRuntime?: string
  readonly InitBinary?: string
  readonly ContainerdCommit?: { readonly ID?: string }
  readonly RuncCommit?: { readonly ID?: string }
  readonly InitCommit?: { readonly ID?: string }
  readonly SecurityOptions?: ReadonlyArray<string> | null
  readonly KernelVersion?: string
  readonly OperatingSystem?: string
  readonly OSType?: string
  readonly Architecture?: string
  readonly HttpProxy?: string
  readonly HttpsProxy?: string
  readonly NoProxy?: string
  readonly NCPU?: number
  readonly MemTotal?: number
  readonly DockerRootDir?: string
  readonly Debug?: boolean
  readonly Labels?: ReadonlyArray<string> | null
  readonly ExperimentalBuild?: boolean
  readonly RegistryConfig?: {
    readonly InsecureRegistryCIDRs?: ReadonlyArray<string> | null
    readonly IndexConfigs?: Readonly<Record<string, { readonly Name: string; readonly Secure: boolean }>> | null
    readonly Mirrors?: ReadonlyArray<string> | null
  } | null
  readonly LiveRestoreEnabled?: boolean
  readonly Warnings?: ReadonlyArray<string> | null
  /** A warning that only Drydock's daemon sends, if its engine is in Docker's own swarm. */
  readonly SwarmModeWarning?: string
}

export interface SwarmInfo {
  readonly NodeID?: string
  readonly NodeAddr?: string
  readonly LocalNodeState?: string
  readonly ControlAvailable?: boolean
  readonly Error?: string
  readonly RemoteManagers?: ReadonlyArray<{ readonly NodeID: string; readonly Addr: string }> | null
  readonly Nodes?: number
  readonly Managers?: number
  readonly Cluster?: {
    readonly ID: string
    readonly TLSInfo?: TlsInfo
    readonly DefaultAddrPool?: ReadonlyArray<string> | null
    readonly SubnetSize?: number
    readonly DataPathPort?: number
    readonly RootRotationInProgress?: boolean
    readonly Spec?: {
      readonly Orchestration?: { readonly TaskHistoryRetentionLimit?: number }
      readonly Raft?: {
        readonly SnapshotInterval?: number
        readonly KeepOldSnapshots?: number
        readonly HeartbeatTick?: number
        readonly ElectionTick?: number
      }
      readonly Dispatcher?: { readonly HeartbeatPeriod?: number }
      readonly CAConfig?: { readonly NodeCertExpiry?: number; readonly ForceRotate?: number }
      readonly EncryptionConfig?: { readonly AutoLockManagers?: boolean }
    }
  } | null
}

/** The response of GET /version. */
export interface ServerVersion {
  readonly Platform?: { readonly Name?: string }
  readonly Components?: ReadonlyArray<Component> | null
  readonly Version?: string
  readonly ApiVersion?: string
  readonly MinAPIVersion?: string
  readonly GoVersion?: string
  readonly GitCommit?: string
  readonly BuildTime?: string
  readonly Os?: string
  readonly Arch?: string
  readonly Experimental?: boolean
}

export interface Component {
  readonly Name: string
  readonly Version: string
  readonly Details?: Readonly<Record<string, string>> | null
}

/** The response of GET /system/df. A size that is not known is -1. */
export interface DiskUsage {
  readonly LayersSize?: number
  readonly Images: GoList<{ readonly Size: number; readonly SharedSize: number; readonly Containers: number }>
  readonly Containers: GoList<{ readonly SizeRw?: number; readonly State: string }>
  readonly Volumes: GoList<{ readonly UsageData: { readonly Size: number; readonly RefCount: number } }>
  readonly BuildCache: GoList<{ readonly Size: number; readonly InUse?: boolean; readonly Shared?: boolean }>
}

export interface Plugin {
  readonly Id: string
  readonly Name: string
  readonly Enabled: boolean
  readonly Config: { readonly Description: string }
}

/** The response to a prune. It has only the list of its own kind. */
export interface PruneReport {
  readonly SpaceReclaimed?: number
  readonly ContainersDeleted?: GoList<string>
  readonly ImagesDeleted?: GoList<RemovedImage>
  readonly VolumesDeleted?: GoList<string>
  /** The volumes that Drydock has spared, and why. Docker does not send this. */
  readonly Warnings?: GoList<string>
  readonly NetworksDeleted?: GoList<string>
  readonly CachesDeleted?: GoList<string>
}

export const getInfo = (engine: Engine, options?: RequestOptions): Promise<Info> => getObject(engine, "/info", options)

export const getVersion = (engine: Engine, options?: RequestOptions): Promise<ServerVersion> =>
  getObject(engine, "/version", options)

export const getDiskUsage = (engine: Engine, options?: RequestOptions): Promise<DiskUsage> =>
  getObject(engine, "/system/df", options)

export const pruneUnused = (
  engine: Engine,
  kind: "containers" | "images" | "volumes" | "networks" | "build",
  options?: RequestOptions,
): Promise<PruneReport> => postObject(engine, `/${kind}/prune`, options)

export const listPlugins = (engine: Engine, options?: RequestOptions): Promise<List<Plugin>> =>
  getList(engine, "/plugins", options)

export const listPluginPrivileges = (
  engine: Engine,
  options?: RequestOptions,
): Promise<List<{ readonly Name: string; readonly Value: List<string> }>> =>
  getList(engine, "/plugins/privileges", options)
