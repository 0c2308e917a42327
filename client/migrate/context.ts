import type { Engine } from "../engine-client.ts"
import type { MoveRecords, SwarmMigration } from "./plan.ts"
import type { MigrationStep, Waiting } from "./run-steps.ts"
import type { SwarmClient } from "./swarm-client.ts"

/** A client for an address or a docker context. */
export type Connect = (target: string) => Engine

/** The clients and settings that the steps of a migration use. */
export interface MigrationContext extends Waiting {
  readonly connect: Connect
  /** The headers with the user's password for the registry of an image. */
  readonly registryAuth: (image: string) => Readonly<Record<string, string>>
  readonly helperImage: string
  /** How long new tasks must have run before they get requests, and how long open connections have before their tasks stop. */
  readonly settle_ms: number
}

/** Keeps records across interruptions. */
export interface Recorder {
  readonly records: MoveRecords
  amend(records: MoveRecords): void
}

export interface SwarmContext extends MigrationContext {
  readonly journal: Recorder
  readonly plan: SwarmMigration
  readonly docker: SwarmClient
  readonly drydock: SwarmClient
}

/** A plan, ready to be carried out. */
export interface Migration {
  readonly steps: ReadonlyArray<MigrationStep>
  /** The steps of --finish, which cannot be undone. */
  readonly finalSteps: ReadonlyArray<MigrationStep>
  /**
   * Throws if a change since planning makes this direction unsafe. Returns the changes that the user has to confirm.
   */
  verify(way: "forward" | "back" | "finish"): Promise<ReadonlyArray<string>>
  /** Stops the originals of moved services that were started again, and throws if there were any. */
  stopSecondWriters(): Promise<void>
  /**
   * If the new swarm no longer exists, returns to the old one without undoing the steps, which need the new one.
   * Returns whether it did.
   */
  returnIfDissolved?(): Promise<boolean>
  /** Checks the result once all steps are done, and returns a list of what is known and what is not. */
  checkResult(): Promise<string>
  /** Address or context of a manager of the new swarm. */
  readonly daemon: string
  /** How stacks are deployed from now on. */
  readonly advice: string
}
