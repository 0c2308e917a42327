import type * as Effect from "effect/Effect"
import type * as Stream from "effect/Stream"
import type { Answer, ApiError } from "../../../core/errors.ts"
import type { Folder } from "../../../core/files/entry.ts"
import type { CopyMark } from "../../../core/model/data/volume-mark.ts"
import type { Work } from "../../../core/work.ts"
import type { EmbeddedEngine, Gateway, HostFolders } from "../../../nodes/api/backend.ts"
import type { ContainerRequest } from "../../../nodes/engine/engine.ts"
import type { LogEntry } from "../../../nodes/protocol/log-entry.ts"
import type { SimulatedContainer } from "../engine/containers/container.ts"
import type { ExecResult } from "../engine/containers/exec.ts"
import type { Print } from "../engine/containers/program.ts"
import type { EngineRequest, Reply } from "../engine/engine-request.ts"
import type { SimulatedImage } from "../engine/images/image.ts"
import type { LocalNetwork } from "../engine/networks/networks.ts"
import type { InstalledPlugin } from "../engine/plugin.ts"
import type { LocalVolume } from "../engine/volumes/mounts.ts"
import type { FileSystem } from "../files/file-system.ts"
import type { Layer } from "../files/layer.ts"
import type { Kernel } from "../kernel/kernel.ts"

export interface ContainerLogOptions {
  readonly follow: boolean
  readonly tail?: number
  /** Milliseconds since 1970. */
  readonly since?: number
  readonly until?: number
}

/** A command that is to run, or has run, in a container. */
export interface ExecInstance {
  readonly containerId: string
  readonly argv: ReadonlyArray<string>
  readonly tty: boolean
  readonly stdin: boolean
  readonly env: ReadonlyArray<string>
  readonly client: { readonly stdout: boolean; readonly stderr: boolean; readonly detachKeys: string }
  readonly privileged?: boolean
  readonly user?: string
  readonly directory?: string
}

/** The simulated engine of one host, as that host's API sees it. A real engine serves its own API. */
export interface LocalEngine extends EmbeddedEngine {
  /** The state of mounts from this machine. If it is absent, nothing is taken from this machine. */
  readonly hostFolders: HostFolders | undefined
  readonly containers: () => ReadonlyArray<SimulatedContainer>
  readonly images: () => ReadonlyArray<SimulatedImage>
  /** What BuildKit keeps of builds, the oldest first: the image that each step has made. */
  readonly buildCache: () => ReadonlyArray<SimulatedImage>
  /** Finds an image by its reference, its ID or a prefix of that. */
  readonly image: (name: string) => SimulatedImage | undefined
  readonly imageFiles: (id: string) => Folder
  /** Like `imageFiles`, in steps. `imageFiles` returns at once afterwards. */
  readonly unpackImage: (image: SimulatedImage) => Work<Folder>
  /** The archive of one of an image's layers. */
  readonly layerPieces: (image: SimulatedImage, diffId: string) => Iterable<Buffer>
  readonly hasLayer: (diffId: string) => boolean
  readonly volumes: () => ReadonlyArray<LocalVolume>
  readonly volumeMark: (name: string) => CopyMark | undefined
  readonly networks: () => ReadonlyArray<LocalNetwork>
  /** Why an image cannot be pulled, in the engine's words. `auth` is the X-Registry-Auth header. */
  readonly pullError: (image: string, auth?: string) => string | undefined
  /** Whether the simulation's options describe this image. */
  readonly isDescribed: (image: string) => boolean
  readonly plugins: () => ReadonlyArray<InstalledPlugin>
  readonly loginError: (server: string, auth: string) => string | undefined
  /** Why a container cannot be created from a request, in the engine's words. */
  readonly createError: (container: ContainerRequest) => string | undefined
  /** The ports at which an image's server listens. */
  readonly imagePorts: (image: string) => ReadonlyArray<string>
  readonly files: (container: SimulatedContainer) => FileSystem
  /** What a container has changed in the files of its image. */
  readonly changes: (container: SimulatedContainer) => Layer
  /** A running container's kernel. Undefined until something needs it. */
  readonly kernel: (containerId: string) => Kernel | undefined
  readonly healthLog: (containerId: string) => ReadonlyArray<object>
  /** Subscribes to the output of a container or an exec. Returns a function that unsubscribes. */
  readonly listen: (id: string, listener: (print: Print) => void) => () => void
  readonly dropListener: (id: string) => boolean
  /** What a container has written so far. */
  readonly output: (containerId: string) => ReadonlyArray<Print>
  readonly execs: Map<string, ExecInstance>
  readonly execResult: (execId: string) => ExecResult | undefined
  readonly request: <Request extends EngineRequest>(request: Request) => Effect.Effect<Answer<Reply<Request["op"]>>>
  /** Waits until the container does not run (any more), or is gone. */
  readonly ended: (containerId: string) => Effect.Effect<SimulatedContainer | undefined>
  /** Waits until the container next exits, or is gone, and returns its exit code. */
  readonly nextExit: (containerId: string) => Effect.Effect<number>
  readonly removed: (containerId: string) => Effect.Effect<number>
  readonly execEnded: (execId: string) => Effect.Effect<void>
  readonly logs: (containerId: string, options: ContainerLogOptions) => Stream.Stream<LogEntry, ApiError>
}

/** The engine of another simulated host, as a manager reaches it. */
export interface LinkedEngine {
  readonly engine: LocalEngine
  /** The error if the links to it have broken, or undefined while they work. */
  readonly failure: () => ApiError | undefined
}

export type SimulatedGateway = Gateway & {
  readonly engine: LocalEngine
  /** Reaches another node's engine. Absent if the host is not part of a simulated cluster. */
  readonly linkTo?: (nodeId: string) => Answer<LinkedEngine>
}
