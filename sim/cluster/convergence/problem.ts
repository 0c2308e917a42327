/** One reason why a cluster has not converged. */
export interface Problem {
  /** A sentence for the user, without a full stop. */
  readonly text: string
  /** Waiting does not help: the update was paused, or the restart policy allows no further attempt. */
  readonly isFinal?: boolean
}
