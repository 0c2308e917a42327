import type { Stats } from "../../nodes/engine/container-usage.ts"
import { at, type Engine, type RequestOptions } from "../engine-client.ts"
import type { ContainerSummary } from "../types.ts"
import { type GoList, getList, getObject, type List, postObject } from "./call.ts"

/** The response of GET /containers/ID/json, with the fields that the client reads. */
export interface InspectedContainer {
  readonly Id: string
  readonly Name: string
  /** The image's ID. */
  readonly Image: string
  readonly State: {
    readonly Status: string
    readonly Running: boolean
    readonly Pid?: number
    readonly ExitCode: number
    readonly StartedAt: string
    readonly FinishedAt: string
    readonly Health?: { readonly Status: string }
  }
  readonly Config: {
    readonly Image: string
    readonly Env?: ReadonlyArray<string> | null
    readonly Labels: Readonly<Record<string, string>>
    readonly Tty: boolean
    readonly OpenStdin: boolean
    readonly Healthcheck?: { readonly Test?: GoList<string>; readonly Timeout?: number } | null
  }
  readonly HostConfig?: {
    readonly LogConfig?: { readonly Type?: string }
    readonly RestartPolicy?: { readonly Name: string; readonly MaximumRetryCount: number }
  }
  readonly Mounts?: ReadonlyArray<{
    readonly Type: string
    readonly Name?: string
    readonly Source: string
    readonly Destination: string
  }> | null
  readonly NetworkSettings: {
    /** The container's networks, by name. */
    readonly Networks: Readonly<
      Record<string, { readonly NetworkID?: string; readonly Aliases?: ReadonlyArray<string> | null }>
    >
    /** The published ports, by container port, such as "80/tcp". */
    readonly Ports: Readonly<Record<string, GoList<{ readonly HostIp: string; readonly HostPort: string }>>> | null
  }
}

export interface CreatedContainer {
  readonly Id: string
  readonly Warnings?: GoList<string>
}

export interface ContainerExit {
  readonly StatusCode: number
  readonly Error?: { readonly Message?: string } | null
}

export interface Processes {
  readonly Titles: List<string>
  readonly Processes: GoList<List<string>>
}

/** A change to a container's files. `Kind` is 0 for changed, 1 for added, and 2 for deleted. */
export interface FileChange {
  readonly Kind: number
  readonly Path: string
}

export type { Cpu, Stats } from "../../nodes/engine/container-usage.ts"

export const listContainers = (engine: Engine, options?: RequestOptions): Promise<List<ContainerSummary>> =>
  getList(engine, "/containers/json", options)

export const inspectContainer = (engine: Engine, name: string, options?: RequestOptions): Promise<InspectedContainer> =>
  getObject(engine, at("containers", name, "/json"), options)

export const createContainer = (engine: Engine, options?: RequestOptions): Promise<CreatedContainer> =>
  postObject(engine, "/containers/create", options)

export const waitForContainer = (engine: Engine, name: string, options?: RequestOptions): Promise<ContainerExit> =>
  postObject(engine, at("containers", name, "/wait"), options)

export const listProcesses = (engine: Engine, name: string, options?: RequestOptions): Promise<Processes> =>
  getObject(engine, at("containers", name, "/top"), options)

export const getStats = (engine: Engine, name: string, options?: RequestOptions): Promise<Stats> =>
  getObject(engine, at("containers", name, "/stats"), options)

export const listFileChanges = (engine: Engine, name: string, options?: RequestOptions): Promise<List<FileChange>> =>
  getList(engine, at("containers", name, "/changes"), options)

export const commitContainer = (engine: Engine, options?: RequestOptions): Promise<{ readonly Id: string }> =>
  postObject(engine, "/commit", options)

export const createExec = (
  engine: Engine,
  container: string,
  options?: RequestOptions,
): Promise<{ readonly Id: string }> => postObject(engine, at("containers", container, "/exec"), options)

export const inspectExec = (
  engine: Engine,
  id: string,
  options?: RequestOptions,
): Promise<{ readonly ExitCode: number | null; readonly Running?: boolean }> =>
  getObject(engine, at("exec", id, "/json"), options)
