// No rule can tell every dump from a copy of assets. So before a rollback runs a job by its own judgement, the job's
// node copies what the job will overwrite into a new volume.

import { shellWord } from "../../shell-word.ts"

/** The rollback's own release. The cluster keeps a copy for as long as that. */
export interface CopyKeeper {
  readonly Stack: string
  readonly Release: number
}

export interface RollbackCopy {
  /** Of the new volume. */
  readonly Name: string
  /** The volume, host folder or project path that the job writes to. */
  readonly Of: string
  /** `Of` is the name of a volume. */
  readonly IsVolume?: true
  /** Where the job mounts it. */
  readonly Target: string
  readonly KeptWith: CopyKeeper
}

export const describeCopy = ({ Name, Of }: RollbackCopy): string =>
  `${Of} is first copied to the volume ${Name}. To get those files: drydock volume export -o copy.tar ${shellWord(Name)}`

/** How the error of a task begins whose copy could not be made. */
export const copyFailure = ({ Of }: RollbackCopy): string =>
  `the job did not run, because ${Of} could not be copied first`
