import type { Connect } from "./hosts.ts"
import type { SwarmMigration } from "./plan.ts"
import type { MigrationStep, Waiting } from "./run-steps.ts"
import type { SwarmClient } from "./swarm-client.ts"

/** What steps work with. */
export interface MigrationContext extends Waiting {
  readonly connect: Connect
  readonly helperImage: string
  /** How long new tasks must have run before they get requests, and how long open connections have before their tasks stop. */
  readonly settle_ms: number
}

export interface SwarmContext extends MigrationContext {
  readonly plan: SwarmMigration
  readonly docker: SwarmClient
  readonly drydock: SwarmClient
}

/** A plan, ready to be carried out. */
export interface Migration {
  readonly steps: ReadonlyArray<MigrationStep>
  /** The steps after those, from which there is no way back. */
  readonly finalSteps: ReadonlyArray<MigrationStep>
  /** Throws if something has changed so that it would do harm to go this way. */
  verify(way: "forward" | "back" | "finish"): Promise<void>
  /** Address or context of a manager of the new swarm. */
  readonly daemon: string
  /** How stacks are deployed from now on. */
  readonly advice: string
}
