import type { Millis } from "../../../../core/instant.ts"
import type { Healthcheck } from "../../../../core/model/container-spec.ts"
import type { ImageSettings } from "./image.ts"

/** Behaviour of a repository's images. Defaults are those of an ordinary server. */
export interface ImageBehaviour {
  /**
   * The repository, as `docker images` lists it: "nginx", "bitnami/redis", or with its registry "ghcr.io/acme/api".
   * With a tag, the entry applies only to that release: "nginx:1.29".
   */
  readonly repository: string
  /** False if no registry has it. */
  readonly exists?: boolean
  /** The image's entrypoint. If undefined, it is a server that only runs until it is stopped. */
  readonly entrypoint?: ReadonlyArray<string>
  readonly cmd?: ReadonlyArray<string>
  /** Image settings that the other fields do not imply. */
  readonly settings?: ImageSettings
  /** What its entrypoint puts before options that are given without a program: `--appendonly yes` runs redis-server. */
  readonly server?: string
  readonly healthcheck?: Healthcheck
  readonly stopSignal?: string
  /** The exit code after its stop signal. 143 when left out, as for a process that SIGTERM kills. */
  readonly stopExitCode?: number
  readonly size?: number
  /** What its server writes when it starts. */
  readonly banner?: string
  /** Its server's ports. Undefined if they are unknown, and empty if it is no server. */
  readonly ports?: ReadonlyArray<number>
  /** The time from its start until it accepts connections. Default: 0. */
  readonly startup_ms?: Millis
  /** Makes it a broken release. Whatever its command, it exits with 1 at once, or runs without responding. */
  readonly defect?: "exits" | "hangs"
}
