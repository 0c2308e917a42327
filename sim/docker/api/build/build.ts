import type { Folder } from "../../../../core/files/entry.ts"
import type { Print } from "../../engine/containers/program.ts"
import type { ImageSettings } from "../../engine/images/image.ts"
import type { LocalEngine } from "../local-engine.ts"
import type { Dockerfile } from "./dockerfile.ts"

export interface BuildOptions {
  readonly dockerfile: Dockerfile
  /** The files that COPY and ADD see. */
  readonly context: Folder
  /** The last stage to build: its name or number. Default: the last one. */
  readonly target?: string
  readonly args: ReadonlyMap<string, string>
  readonly labels: Readonly<Record<string, string>>
  readonly noCache: boolean
  /** If there are any, the only images whose steps are taken from the cache. */
  readonly cacheFrom?: ReadonlyArray<string>
  /** The settings of the containers that run its commands. */
  readonly hostConfig?: { readonly NetworkMode: string; readonly ExtraHosts: ReadonlyArray<string> }
  /** Remove the containers whose command has succeeded. */
  readonly removes: boolean
  /** Also remove the containers whose command has failed. */
  readonly forceRemoves: boolean
  /** The client's logins as in X-Registry-Auth, by the name of the registry. */
  readonly passwords?: ReadonlyMap<string, string>
}

/** What happens in a build, as it happens. */
export type BuildEvent =
  | { readonly type: "step"; readonly number: number; readonly total: number; readonly source: string }
  | { readonly type: "pulling"; readonly image: string }
  | { readonly type: "triggers"; readonly count: number }
  | { readonly type: "cached" }
  | { readonly type: "running" | "removed"; readonly containerId: string }
  | ({ readonly type: "output" } & Print)
  /** The image that a step has produced. "" means that there is none yet. */
  | { readonly type: "image"; readonly id: string }

/** Why a build has failed, in Docker's words. `code` is the exit code of the command that failed. */
export interface BuildFailure {
  readonly message: string
  readonly code?: number
  /** The first and the last line of the instruction in the Dockerfile. */
  readonly lines?: readonly [number, number]
  /** The path that a COPY has not found. */
  readonly missing?: string
}

export interface Build extends BuildOptions {
  readonly engine: LocalEngine
  readonly tell: (event: BuildEvent) => void
  /** Give files to root if `--chown` names a user that the image lacks, as BuildKit does. */
  readonly takesUnknownOwners?: boolean
}

/** A stage that is being built. */
export interface StageState {
  readonly name: string | undefined
  /** The ID of the stage's latest image, or "" if there is none yet. */
  id: string
  settings: ImageSettings
  /** The variables that ARG has declared and that have a value. */
  readonly args: Map<string, string>
  /** Whether the stage has run commands. */
  runs: boolean
  /** Whether the stage has a CMD of its own. */
  hasCommand?: boolean
}
