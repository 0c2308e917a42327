import type { Millis } from "../../../core/instant.ts"
import type { StagedCopy } from "../../../nodes/engine/archives.ts"
import type { ContainerNetwork, ContainerRequest, EngineReply } from "../../../nodes/engine/engine.ts"
import type { AppRequest, AppResponse } from "../http/request.ts"
import type { ContainerSettings } from "./containers/container.ts"
import type { EngineFault } from "./fault.ts"
import type { ImageOutcome, ImageRequest } from "./images/image-request.ts"
import type { LocalNetwork } from "./networks/networks.ts"
import type { InstalledPlugin } from "./plugin.ts"
import type { LocalVolume } from "./volumes/mounts.ts"

/**
 * A request to a simulated engine from its agent or an API client, as plain JSON. Each has one outcome, a
 * `ReplyOrError`. The caller chooses the IDs of execs and connections, and may choose that of a container.
 */
export type EngineRequest =
  /**
   * Creates a container. `files` has a base64 tar archive for each mounted path of the host, with its file or folder by
   * name.
   */
  | {
      readonly op: "create"
      readonly containerId?: string
      readonly container: ContainerRequest
      /** The settings of a standalone container. Absent for the container of a task. */
      readonly settings?: ContainerSettings
      readonly files?: Readonly<Record<string, string>>
    }
  | { readonly op: "kill"; readonly containerId: string; readonly signal: string }
  /** Stops a container, and is answered when that has exited. */
  | { readonly op: "stop"; readonly containerId: string; readonly signal?: string; readonly grace_ms: Millis }
  | { readonly op: "start"; readonly containerId: string }
  | { readonly op: "pause" | "unpause"; readonly containerId: string }
  | { readonly op: "rename"; readonly containerId: string; readonly name: string }
  | {
      readonly op: "update"
      readonly containerId: string
      readonly container: ContainerRequest
      readonly settings: ContainerSettings
    }
  /** Sets which of the engine's own networks a container is on. */
  | {
      readonly op: "networks"
      readonly containerId: string
      readonly networks: ReadonlyArray<ContainerNetwork>
      readonly settings?: ContainerSettings
    }
  /** Starts a process, which `engine.execResult` shows from then on. */
  | {
      readonly op: "exec"
      readonly execId: string
      readonly containerId: string
      readonly argv: ReadonlyArray<string>
      readonly tty?: boolean
      readonly stdin?: boolean
      readonly privileged?: boolean
      readonly user?: string
      readonly directory?: string
      readonly env?: ReadonlyArray<string>
    }
  /** Injects a fault. */
  | { readonly op: "fault"; readonly fault: EngineFault }
  /** An outside client sends a request to an application. Only recordings before version 3 have this and the next three. */
  | { readonly op: "visit"; readonly containerId: string; readonly request: AppRequest }
  /** Opens a TCP connection from outside to a container. */
  | { readonly op: "connect"; readonly id: string; readonly containerId: string; readonly port: number }
  /** Sends data on that connection (bytes as latin1). "" is its half-close. */
  | { readonly op: "send"; readonly id: string; readonly data: string }
  | { readonly op: "disconnect"; readonly id: string }
  /** Input for a container or an exec (bytes as latin1). `ends`: close its stdin. */
  | { readonly op: "input"; readonly id: string; readonly data: string; readonly ends?: boolean }
  | { readonly op: "resize"; readonly id: string; readonly rows: number; readonly columns: number }
  /**
   * Unpacks a base64 tar archive into a folder of a container, or without one, of the host. With `appends`, it has the
   * next piece of a file.
   */
  | {
      readonly op: "extract"
      readonly containerId?: string
      readonly path: string
      readonly archive: string
      readonly appends?: boolean
    }
  /** Removes a container, and with `volumes` also its anonymous volumes. */
  | { readonly op: "remove"; readonly containerId: string; readonly volumes?: boolean }
  | ImageRequest
  /** Replaces the list of installed plugins. */
  | { readonly op: "plugins"; readonly plugins: ReadonlyArray<InstalledPlugin> }
  /** Creates a volume. `archive` has its files, as tar in base64. */
  | { readonly op: "create-volume"; readonly volume: LocalVolume; readonly archive?: string }
  /** Gives volumes and host folders the files of staged volumes, and kills the containers that mount them. */
  | { readonly op: "install-copies"; readonly copies: ReadonlyArray<StagedCopy> }
  /** `isWished`: the user has asked the node's API for it, as opposed to the engine's own socket. */
  | { readonly op: "remove-volume"; readonly name: string; readonly isWished?: true }
  | { readonly op: "create-network"; readonly network: LocalNetwork }
  | { readonly op: "remove-network"; readonly id: string }

type ImageOp = Exclude<ImageRequest["op"], "pull" | "tag-image">

/** Replies that say more than that the request was carried out. */
type Results =
  | EngineReply
  | ({ readonly op: ImageOp } & Omit<ImageOutcome, "error">)
  | { readonly op: "visit"; readonly response: AppResponse }
  | { readonly op: "install-copies"; readonly asides: ReadonlyArray<string> }

/** The reply to a request has the request's `op`. */
export type Reply<Op = unknown> = (Results | { readonly op: Exclude<EngineRequest["op"], Results["op"]> }) & {
  readonly op: Op
}

/** A reply, or an error in Docker's words. */
export type ReplyOrError = Reply | string
