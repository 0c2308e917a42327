// What `deploy` reports to its caller.

import type { Deployed, ShownStep } from "../../nodes/protocol/release.ts"
import type { Caller } from "../caller.ts"
import type { ReleaseEvent } from "../release/events.ts"
import type { ShipOptions, Shipped } from "../shipping/ship.ts"
import type { BuiltDeployment } from "./deployment.ts"
import type { Ask, DeployContext } from "./options.ts"

/** The title of a build, an image or a path, such as "build web, worker". Services with the same build share one. */
type Title = string

/**
 * The events of a deploy, listed in the order in which they first occur, except for `notice`. Whatever has started also
 * ends, even after an error.
 */
export type DeployEvent =
  /** Whole lines with a warning or a remark. */
  | { readonly type: "notice"; readonly text: string | Uint8Array }
  /** A series of questions is over. Another series may follow after the build. */
  | { readonly type: "questions-ended" }
  /** The build has started. `titles` has the title of each service. */
  | { readonly type: "build-started"; readonly titles: ReadonlyMap<string, Title> }
  /** The output that follows belongs to this service. BuildKit builds all at once, and has no such event. */
  | { readonly type: "build-turn"; readonly service: string }
  | { readonly type: "build-output"; readonly text: string | Uint8Array }
  | { readonly type: "build-ended"; readonly outcome: BuildOutcome }
  | { readonly type: "upload-started"; readonly title: Title }
  | { readonly type: "upload-progress"; readonly title: Title; readonly progress: UploadProgress }
  | { readonly type: "upload-ended"; readonly title: Title }
  /** An image has been shipped. `uploads` is empty if no selected service has got it. */
  | { readonly type: "image-shipped"; readonly title: Title; readonly uploads: ReadonlyArray<Shipped> }
  | { readonly type: "path-shipped"; readonly title: Title }
  /** The manager pulls an image to learn which volumes it declares, or a node pulls the image of a scheduled job. */
  | { readonly type: "pull-started" | "pull-ended"; readonly title: Title; readonly isForJob?: true }
  /** A volume whose data was lost has got a new seed. `report` has lines that say where it is. */
  | { readonly type: "seeded"; readonly volume: string; readonly report: string }
  /** The plan is ready. No service has changed yet. */
  | {
      readonly type: "planned"
      readonly built: BuiltDeployment
      readonly plan: Deployed
      readonly skipsChecks: boolean
      readonly folders?: ReadonlyArray<FolderPlaces>
    }
  /** The steps of a release. Only sent if it takes more than one request, as a very large one does. */
  | { readonly type: "steps"; readonly steps: ReadonlyArray<ShownStep> }
  | { readonly type: "committed"; readonly stack: string; readonly release: Deployed }
  | ReleaseEvent
  | { readonly type: "data-waits"; readonly waits: ReadonlyArray<DataWait> }
  | { readonly type: "addresses"; readonly addresses: ReadonlyArray<Address> }
  | { readonly type: "dry-run-ended"; readonly plan: Deployed }

/** How a build ended. `cancelled` means that it was interrupted, or that the builder was never asked. */
export type BuildOutcome = "built" | "failed" | "cancelled"

export type UploadProgress = Parameters<NonNullable<ShipOptions["onProgress"]>>[0]

/** A service that stays down while its node is down, because its data is there. */
export interface DataWait {
  readonly key: string
  readonly data: ReadonlyArray<string>
  /** Whether the service's image may declare volumes. That is unknown, because no node has the image yet. */
  readonly mayDeclare: boolean
  /** Whether the service is a known database, which must never be told to start empty. */
  readonly isDatabase: boolean
}

export interface Address {
  readonly service: string
  /** The URL of a published port, or why it has none. A port in host mode is followed by its node's name. */
  readonly text: string
}

/** The callbacks of a caller that follows a deploy. */
export interface DeployListener {
  readonly onEvent?: (event: DeployEvent) => void
  /** Asks the user a question. If it is absent, a question refuses the deploy. */
  readonly ask?: Ask | undefined
}

/** The caller, as the steps of a deploy see it. What they pass to `err` becomes a notice. */
export interface Deployer extends Omit<DeployContext, "onInterrupt">, Pick<Caller, "err" | "onInterrupt"> {
  readonly emit: (event: DeployEvent) => void
  readonly ask: Ask | undefined
}

/** The names of the nodes, grouped by what they have in a host folder of a service. */
export interface FolderPlaces {
  readonly key: string
  readonly folder: string
  /** The nodes with files among those that the service's constraints allow, if there is a choice. */
  readonly filled: ReadonlyArray<string>
  readonly unknown: ReadonlyArray<string>
  /** The nodes with files, if the service's constraints allow only nodes without any. */
  readonly excluded: ReadonlyArray<string>
}
