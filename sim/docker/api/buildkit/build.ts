import type { Folder } from "../../../../core/files/entry.ts"
import type { SimulatedImage } from "../../engine/images/image.ts"
import type { Dockerfile } from "../build/dockerfile.ts"
import type { LocalEngine } from "../local-engine.ts"
import type { GrpcClient } from "./grpc.ts"
import type { Progress } from "./progress.ts"

/** The image that a FROM names. */
export interface Base {
  /** The image's full name, such as "docker.io/library/alpine:3.20". */
  readonly name: string
  readonly image: SimulatedImage
}

export interface Solve {
  readonly engine: LocalEngine
  /** The client, which has the files. */
  readonly client: GrpcClient
  readonly progress: Progress
  /** The options of the Dockerfile frontend: "target", "build-arg:NAME", ... */
  readonly attributes: ReadonlyMap<string, string>
  /** The folders of `RUN --mount=type=cache`, by their IDs. */
  readonly caches: Map<string, Folder>
  /** The images that were looked up. */
  readonly bases: Map<string, Base>
}

export interface StageBuild extends Solve {
  readonly dockerfile: Dockerfile
  readonly context: Folder | undefined
  /** Whether the steps of earlier builds may be reused. */
  readonly isCached: boolean
}
