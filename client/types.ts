export type { Config, Node, Secret } from "../core/model/index.ts"
export type {
  ApiNetwork as NetworkSummary,
  ApiService as Service,
  ApiSwarm as Swarm,
  ApiTask as Task,
  TlsInfo,
} from "../core/model/responses.ts"

export interface CreatedService {
  readonly ID: string
  readonly Warnings?: ReadonlyArray<string> | null
}

export interface UpdatedService {
  readonly Warnings?: ReadonlyArray<string> | null
}

/** A container of GET /containers/json. `Created` is in seconds since 1970. */
export interface ContainerSummary {
  readonly Id: string
  readonly Names: ReadonlyArray<string>
  readonly Image: string
  readonly ImageID: string
  readonly Command: string
  readonly Created: number
  readonly Ports?: ReadonlyArray<ContainerPort> | null
  readonly SizeRw?: number
  readonly SizeRootFs?: number
  readonly Labels?: Readonly<Record<string, string>> | null
  readonly State: string
  readonly Status: string
  readonly NetworkSettings?: { readonly Networks?: Readonly<Record<string, unknown>> | null } | null
  readonly Mounts?: ReadonlyArray<{
    readonly Type?: string
    readonly Name?: string
    readonly Source?: string
    readonly Destination?: string
    readonly RW?: boolean
    readonly Driver?: string
  }> | null
}

export interface ContainerPort {
  readonly IP?: string
  readonly PrivatePort: number
  readonly PublicPort?: number
  readonly Type: string
}

/** An image of GET /images/json. `Created` is in seconds since 1970. -1 means not counted. */
export interface ImageSummary {
  readonly Id: string
  readonly Labels?: Readonly<Record<string, string>> | null
  readonly RepoTags?: ReadonlyArray<string> | null
  readonly RepoDigests?: ReadonlyArray<string> | null
  readonly Created: number
  readonly Size: number
  readonly SharedSize?: number
  readonly Containers?: number
}

export interface Volume {
  readonly Name: string
  readonly Driver: string
  readonly Mountpoint: string
  readonly CreatedAt?: string
  readonly Scope: string
  readonly Labels?: Readonly<Record<string, string>> | null
  readonly Options?: Readonly<Record<string, string>> | null
  readonly Status?: Readonly<Record<string, unknown>>
  readonly UsageData?: { readonly Size: number; readonly RefCount: number } | null
}
