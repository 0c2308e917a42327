import type { EngineMessage } from "../../nodes/engine/event-message.ts"
import type { FileUse } from "../../sim/docker/files/disks.ts"
import type { Host } from "../../sim/world/host.ts"
import type { World } from "../../sim/world/world.ts"
import type { Scene } from "../simulation/scene.ts"

/** The state of the cluster, by which a step is judged. */
export interface Evidence extends Scene {
  readonly world: World
  /** Who led, or believed so, when the step began. */
  readonly formerLeader: string | undefined
}

/** A sentence that "Until:" may have about the present, and whether it is true. `words` are the groups of its form. */
export type Sentence = readonly [form: RegExp, holds: (now: Evidence, ...words: ReadonlyArray<string>) => boolean]

/** A request to a host's API. Its path has no version. */
export interface ApiRequest {
  readonly host: Host
  readonly method: string
  readonly path: string
  readonly query: URLSearchParams
  /** The arguments of the docker command that has sent the request. Many commands send the same requests. */
  readonly command: string
}

/** Something that has happened in the cluster, and that its state may not show afterwards. */
export type Happening =
  | ({ readonly type: "request" } & ApiRequest)
  | ({ readonly type: "response"; readonly status: number } & ApiRequest)
  /** A published port has responded. */
  | { readonly type: "page"; readonly port: number; readonly status: number; readonly body: string }
  /** A line of `docker events`. */
  | ({ readonly type: "event"; readonly host: Host } & EngineMessage)
  | ({ readonly type: "file"; readonly host: Host } & FileUse)

export type Matcher = (happening: Happening, world: World) => boolean

/** A sentence that "Until:" may have about the past, and what must have happened during the step, in this order. */
export type PastSentence = readonly [
  form: RegExp,
  sequence: (...words: ReadonlyArray<string>) => ReadonlyArray<Matcher>,
]
