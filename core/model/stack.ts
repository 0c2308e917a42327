import type { Labels, Meta } from "./common.ts"
import type { RollbackCopy } from "./data/rollback-copy.ts"
import type { Actor } from "./history.ts"
import type { Checkout } from "./in-place.ts"
import type { NetworkCreate } from "./network.ts"
import type { ServiceSpec } from "./service.ts"

/** Makes an object part of a stack. */
export const namespaceLabel = "com.docker.stack.namespace"
/** A service's image as the stack's file names it, before it was resolved to a digest. */
export const imageLabel = "com.docker.stack.image"

export const stackNameOf = (object: { readonly Labels?: Labels | null }): string | undefined =>
  object.Labels?.[namespaceLabel]

/** Name in the cluster of a stack's object. */
export const scope = (namespace: string, key: string): string => `${namespace}_${key}`
/** Name in the stack of a cluster's object. */
export const descope = (namespace: string, name: string): string =>
  name.startsWith(`${namespace}_`) ? name.slice(namespace.length + 1) : name

/** A service that keeps a release from being good. */
export interface ServiceFailure {
  readonly Name: string
  readonly Verdict: "failed" | "paused" | "rolled back" | "timed out" | "superseded"
  readonly Reason: string
  readonly IsCheck?: true
}

/** The automatic rollback of a failed release. */
export type Undo =
  | { readonly State: "pending" }
  | { readonly State: "committed"; readonly Release: number }
  | { readonly State: "refused"; readonly Reason: string }

/** What the leader has seen of a release. */
export interface ReleaseOutcome {
  /**
   * "failed later": it was good, and then a service that it changed began to crash in a loop, or was rolled back by
   * hand. "superseded": it was replaced before it was seen working.
   */
  readonly State: "deploying" | "good" | "failed" | "failed later" | "superseded"
  /** One line, such as "shop_web: task: non-zero exit (1)". */
  readonly Reason?: string
  readonly Failures?: ReadonlyArray<ServiceFailure>
  readonly Undo?: Undo
}

/** A release without its specs. */
export interface Release {
  /** From 1, for each stack. */
  readonly Number: number
  /** "found": the stack as other commands had left it, recorded so that the next release can be undone. */
  readonly Action: "deploy" | "rollback" | "found"
  /** The release to which a rollback returned. */
  readonly Restores?: number
  readonly By?: Actor
  /** The failed release that the leader has undone with this one. */
  readonly Undoes?: number
  /** The git commit and the user, as the client names them. They are not verified. */
  readonly Commit?: string
  readonly User?: string
  /** The stack has checks, and the user has skipped them. */
  readonly SkippedChecks?: true
  /** Absent if Drydock 0.5.0 has stored it. Such a release counts as good unless it is `Failed`. */
  readonly Outcome?: ReleaseOutcome
  /** Its outcome is "failed" or "failed later". Drydock 0.5.0 reads and writes only this. */
  readonly Failed?: boolean
  /** What a rollback has its nodes copy before it runs jobs again. */
  readonly Copies?: ReadonlyArray<RollbackCopy>
  /** Names of the services that it changed. */
  readonly Created: ReadonlyArray<string>
  readonly Updated: ReadonlyArray<string>
  readonly Removed: ReadonlyArray<string>
}

/** A check that a release has to pass. Its times are steady ones. */
export interface CheckRun {
  readonly Name: string
  /** Absent while it waits for the other services. */
  readonly StartedAt?: number
  /** Absent until its first container starts. */
  readonly Deadline?: number
}

/** What a release has to show before it is good. The strings are names of services. */
export interface Trial {
  /** Those that it has changed, and those that no release before it was seen working with. */
  readonly Unproven: ReadonlyArray<string>
  /** Others that were not well when it began. */
  readonly Ignored?: ReadonlyArray<string>
  /** Unchanged ones that already lacked their node, and on which no changed one depends. A check's wait for them is limited. */
  readonly Stranded?: ReadonlyArray<string>
  /** Those that are no jobs, but have finished before. Until the deadline, it is not enough that they run. */
  readonly OneShots?: ReadonlyArray<string>
  /** In steady time. A service that is degraded by then has failed. */
  readonly Deadline?: number
  /** A service that is unlikely to recover fails before that. */
  readonly FailsFast?: boolean
  /** The leader undoes the release if one of these fails. */
  readonly UndoFor?: ReadonlyArray<string>
  /** Those that its command has left out. */
  readonly Skipped?: ReadonlyArray<string>
  /** They are not among the `Unproven`, so a leader before 0.8.0 decides without them. */
  readonly Checks?: ReadonlyArray<CheckRun>
}

/** A stack as a release left it. Secrets and configs are not copied: the specs refer to them. */
export interface ReleaseRecord extends Meta {
  readonly Stack: string
  readonly Release: Release
  /** Absent if Drydock 0.5.0 has stored it. */
  readonly Trial?: Trial
  /** A digest of the request, by which a repetition of it is recognised. */
  readonly Request?: string
  /** Where it ran in place. */
  readonly Checkout?: Checkout
  /** All services of the stack, each after those that it depends on. */
  readonly Services: ReadonlyArray<ServiceSpec>
  /** The networks that they use. */
  readonly Networks: ReadonlyArray<{ readonly ID: string; readonly Spec: NetworkCreate }>
}
