import type { Behaviour } from "../../../raft/index.ts"

const fields: Readonly<Record<keyof Behaviour, true>> = {
  preVote: true,
  checkQuorum: true,
  thriftyReads: true,
  commitAfterOwnSave: true,
  commitDelay_ms: true,
  recoverEmpty: true,
}

/** The fields of Raft's `behaviour`, including those without a default. The type keeps the list complete. */
export const behaviourFields: ReadonlyArray<string> = Object.keys(fields)
