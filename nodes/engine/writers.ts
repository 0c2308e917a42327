// What real and simulated engines list for the check for other writers before a task's start (nodes/agent/writers/).

import type { Instant } from "../../core/instant.ts"
import type { Labels } from "../../core/model/common.ts"
import { databaseTable } from "../../core/model/data/database-table.ts"
import type { PlacedMount, Program } from "../../core/model/data/servers.ts"

export interface ListedMount extends PlacedMount {
  /** The name of its volume, if it has one. */
  readonly volume?: string
}

export interface ListedContainer extends Omit<Program<ListedMount>, "project" | "hasShareLabel"> {
  readonly id: string
  readonly name: string
  readonly labels: Labels
  /** Whether the container runs. That includes one that is paused, or that its engine is about to restart. */
  readonly isRunning: boolean
  readonly hasRestartPolicy: boolean
  /** The container's last run, by the engine's clock. A run that continues ends at the time of the listing. */
  readonly ran?: { readonly from: Instant; readonly to: Instant }
}

/**
 * A task's container and those that may conflict with it. `others` has at least the containers that mount one of its volumes, and
 * the running ones that may be a database where it writes.
 */
export interface WriterListing {
  readonly own: ListedContainer
  readonly others: ReadonlyArray<ListedContainer>
}

/**
 * The possible database servers in one place. `containers` has at least the running ones, and `root` is that place
 * without symbolic links.
 */
export interface ServerListing {
  readonly root: string
  readonly containers: ReadonlyArray<ListedContainer>
}

/**
 * The environment variables that choose a data directory. Only these leave the engine, because the others may be
 * passwords.
 */
export const directoryVariables = (env: ReadonlyArray<string>): ReadonlyArray<string> =>
  env.filter((pair) => databaseTable.some(({ variable }) => variable && pair.startsWith(`${variable}=`)))
