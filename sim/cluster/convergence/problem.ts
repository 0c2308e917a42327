import type { Service } from "../../../core/model/service.ts"

/** One reason why a cluster has not converged. */
export interface Problem {
  /** A sentence for the user, without a full stop. */
  readonly text: string
  /** The service that the problem is about. */
  readonly service?: Service
  /** Whether waiting cannot help: the update was paused, or the restart policy allows no further attempt. */
  readonly isFinal?: boolean
}
