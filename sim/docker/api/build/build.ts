import type { Folder } from "../../../../core/files/entry.ts"
import type { Print } from "../../engine/containers/program.ts"
import type { ImageSettings } from "../../engine/images/image.ts"
import type { LocalEngine } from "../local-engine.ts"
import type { Dockerfile } from "./dockerfile.ts"

export interface BuildOptions {
  readonly dockerfile: Dockerfile
  /** What COPY and ADD see. */
  readonly context: Folder
  /** The last stage to build: its name or number. Default: the last one. */
  readonly target?: string
  readonly args: ReadonlyMap<string, string>
  readonly labels: Readonly<Record<string, string>>
  readonly noCache: boolean
  /** If there are any, the only images whose steps are taken from the cache. */
  readonly cacheFrom?: ReadonlyArray<string>
  /** Of the containers that run its commands. */
  readonly hostConfig?: { readonly NetworkMode: string; readonly ExtraHosts: ReadonlyArray<string> }
  /** Takes containers away whose command has succeeded. */
  readonly removes: boolean
  /** Those too whose command has failed. */
  readonly forceRemoves: boolean
  /** What the client has to say to registries, by their names, as in X-Registry-Auth. */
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
  /** What a step has come to; "": nothing yet. */
  | { readonly type: "image"; readonly id: string }

/** Why a build has ended early, in Docker's words. `code`: of the command that failed. */
export interface BuildFailure {
  readonly message: string
  readonly code?: number
  /** Where in the Dockerfile: the first and the last line. */
  readonly lines?: readonly [number, number]
  /** What a COPY has not found. */
  readonly missing?: string
}

export interface Build extends BuildOptions {
  readonly engine: LocalEngine
  readonly tell: (event: BuildEvent) => void
  /** BuildKit gives to root what `--chown` gives to a name that the image lacks. */
  readonly takesUnknownOwners?: boolean
}

/** A stage on its way. */
export interface StageState {
  readonly name: string | undefined
  /** "": nothing yet. */
  id: string
  settings: ImageSettings
  /** What ARG has declared, with a value. */
  readonly args: Map<string, string>
  /** It has run commands. */
  runs: boolean
  /** A CMD of its own. */
  hasCommand?: boolean
}
