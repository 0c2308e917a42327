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
  /** False if no registry has the image. */
  readonly exists?: boolean
  /** The image's entrypoint. If undefined, it is a server that only runs until it is stopped. */
  readonly entrypoint?: ReadonlyArray<string>
  readonly cmd?: ReadonlyArray<string>
  /** Image settings that the other fields do not imply. */
  readonly settings?: ImageSettings
  /**
   * The program that the entrypoint puts before options that are given without one: `--appendonly yes` runs
   * redis-server.
   */
  readonly server?: string
  readonly healthcheck?: Healthcheck
  readonly stopSignal?: string
  /** The exit code after the image's stop signal. Default: 143, as for a process that SIGTERM kills. */
  readonly stopExitCode?: number
  readonly size?: number
  /** What the image's server writes when it starts. */
  readonly banner?: string
  /** The ports of the image's server. Undefined if they are unknown, and empty if it is not a server. */
  readonly ports?: ReadonlyArray<number>
  /** The time from a container's start until it accepts connections. Default: 0. */
  readonly startup_ms?: Millis
  /**
   * Makes the image a broken release. Whatever its command, it exits with 1 after half a second, or runs without
   * responding.
   */
  readonly defect?: "exits" | "hangs"
}
