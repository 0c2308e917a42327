// No rule can always tell a dump from a copy of assets. So before a rollback reruns a job without being told to, the
// job's node copies what the job will overwrite into a new volume.

import { shellWord } from "../../shell-word.ts"

/** The release that a rollback creates. The cluster keeps the copy for as long as that release. */
export interface CopyKeeper {
  readonly Stack: string
  readonly Release: number
}

export interface RollbackCopy {
  /** The name of the new volume. */
  readonly Name: string
  /** The volume, host folder or project path that the job writes to. */
  readonly Of: string
  /** Set if `Of` is the name of a volume. */
  readonly IsVolume?: true
  /** Where the job mounts `Of`. */
  readonly Target: string
  readonly KeptWith: CopyKeeper
}

export const describeCopy = ({ Name, Of }: RollbackCopy): string =>
  `${Of} is first copied to the volume ${Name}. To get those files: drydock volume export -o copy.tar ${shellWord(Name)}`

/** The start of the error of a task whose copy could not be made. */
export const copyFailure = ({ Of }: RollbackCopy): string =>
  `the job did not run, because ${Of} could not be copied first`
