// What a caller gives to `deploy`.

import type { ProjectInput } from "../../compose/spec/load.ts"
import type { Caller } from "../caller.ts"
import type { VariableUses } from "../release/variable-uses.ts"
import type { DeployableProject } from "./load.ts"
import type { Answer, Question } from "./path-error.ts"

/** The manager to deploy to, and the machine that deploys. */
export interface DeployContext
  extends Pick<Caller, "engine" | "host" | "tls" | "env" | "cwd" | "now" | "sleep" | "isPrivate" | "standInFor"> {
  /** The addresses of the other managers. None of them is taken for a local builder. */
  readonly others?: ReadonlyArray<string>
  /** Whether the release's commit and user come only from `env`, so that neither git nor the user's account is asked. */
  readonly isAnonymous?: boolean
  /** Subscribes to the user's interrupt. If it is absent, nobody can stop the deploy. */
  readonly onInterrupt?: Caller["onInterrupt"]
  /** The signals of a real process. SIGTERM then interrupts a build, which cleans up. */
  readonly signals?: { on(names: ReadonlyArray<string>, act: () => void): () => void }
}

export interface ProjectToDeploy extends DeployableProject {
  /** The input that the project was loaded from, to find data under a name that an earlier release gave the project. */
  readonly input?: ProjectInput
  /** What that load has seen of the variables. */
  readonly uses?: VariableUses
}

/**
 * Asks the user a question. `reason` is why the deploy cannot decide this itself. Without an answer, the deploy is
 * refused.
 */
export type Ask = (question: Question, reason: string) => Promise<Answer | undefined>

export interface DeployOptions {
  /** The services to deploy. None means all. */
  readonly services?: ReadonlyArray<string>
  /**
   * The answers of --path: what each mounted path becomes. As in the file, paths are relative to the project's folder.
   */
  readonly paths?: ReadonlyArray<readonly [path: string, answer: Answer]>
  /** Mounts the project's paths from its folder, which must be on a node. Default: as the cluster remembers it. */
  readonly inPlace?: boolean | undefined
  /**
   * The engine that builds: "manager", a docker context or an address. Default: the local engine, if it has the nodes'
   * platform.
   */
  readonly buildOn?: string
  /**
   * Whether to assume that the nodes run images of any platform, as nodes in containers do if their engine can emulate.
   */
  readonly nodesEmulate?: boolean
  /** Pulls the image of each service that has both `image` and `build`. */
  readonly noBuild?: boolean
  /** Gets the present version of every tag, also for services with data. */
  readonly pull?: boolean
  /** Removes the services that the project no longer has. */
  readonly prune?: boolean
  /** The variables that may have lost their value since the last deploy. */
  readonly allowMissing?: ReadonlyArray<string>
  readonly rerunJobs?: boolean
  readonly stopMigrations?: boolean
  readonly skipChecks?: boolean
  /** Builds and plans, but uploads and changes nothing. */
  readonly dryRun?: boolean
  /** Returns as soon as the release is committed. */
  readonly detach?: boolean
  /**
   * The limit of each wait on the cluster. Builds, uploads and questions do not count. 0 means no limit. Default: ten
   * minutes.
   */
  readonly timeout_ms?: number
}
