/** The parts of the Engine API's objects that are read here. */

import type { Healthcheck, Mount } from "../../../core/model/container-spec.ts"

/** The response to GET /containers/ID/json. */
export interface ContainerInspect {
  readonly Id: string
  readonly Name: string
  /** The SELinux label of the container's files. Empty without SELinux. */
  readonly MountLabel?: string
  readonly Mounts?: ReadonlyArray<{
    readonly Name?: string
    readonly Source?: string
    readonly Destination?: string
    readonly RW?: boolean
  }> | null
  readonly State: {
    readonly Status: string
    readonly Running: boolean
    readonly StartedAt?: string
    readonly Pid: number
    readonly ExitCode: number
    readonly Health?: {
      readonly FailingStreak?: number
      readonly Status: string
      readonly Log?: ReadonlyArray<{ readonly End: string; readonly ExitCode: number; readonly Output: string }> | null
    }
  }
  readonly Config: {
    readonly Labels: Readonly<Record<string, string>>
    readonly Env?: ReadonlyArray<string> | null
    readonly Cmd?: ReadonlyArray<string> | null
    readonly Tty: boolean
    readonly Hostname?: string
    readonly Healthcheck?: Healthcheck
  }
  readonly ExecIDs?: ReadonlyArray<string> | null
  readonly HostConfig: {
    readonly NetworkMode?: string
    readonly Mounts?: ReadonlyArray<Mount> | null
    readonly LogConfig?: { readonly Type?: string; readonly Config?: Readonly<Record<string, string>> | null }
    readonly Dns?: ReadonlyArray<string>
    readonly CapAdd?: ReadonlyArray<string> | null
    readonly Privileged?: boolean
    readonly RestartPolicy?: { readonly Name?: string }
  }
  readonly NetworkSettings: {
    readonly Ports?: Readonly<Record<string, ReadonlyArray<{ readonly HostPort: string }> | null>>
    readonly Networks: Readonly<Record<string, ContainerEndpoint>>
  }
}

export interface ContainerEndpoint {
  readonly NetworkID?: string
  readonly IPAddress: string
  readonly MacAddress?: string
  readonly Gateway?: string
  /** The address that was requested when the container was created. */
  readonly IPAMConfig?: { readonly IPv4Address?: string } | null
  readonly Aliases?: ReadonlyArray<string> | null
  readonly Links?: ReadonlyArray<string> | null
  readonly GwPriority?: number
  readonly DriverOpts?: Readonly<Record<string, string>> | null
}

/** An element of GET /containers/json */
export interface ContainerListItem extends Pick<ContainerInspect, "Id" | "Mounts" | "HostConfig" | "NetworkSettings"> {
  readonly Names: ReadonlyArray<string>
  readonly State: string
  readonly Labels: Readonly<Record<string, string>>
}

/** GET /networks/ID, and an element of GET /networks */
export interface NetworkInspect {
  readonly Id: string
  readonly Name: string
  readonly Created: string
  readonly Labels?: Readonly<Record<string, string>>
  readonly Scope?: string
  /** The endpoints on this engine. A list leaves them out. */
  readonly Containers?: Readonly<Record<string, unknown>> | null
  readonly ConfigOnly?: boolean
  readonly EnableIPv4?: boolean
  readonly EnableIPv6?: boolean
  readonly Options?: Readonly<Record<string, string>>
  readonly IPAM?: Ipam
}

export interface Ipam {
  readonly Driver?: string
  readonly Config?: ReadonlyArray<{
    readonly Subnet: string
    readonly IPRange?: string
    readonly Gateway?: string
  }> | null
}
