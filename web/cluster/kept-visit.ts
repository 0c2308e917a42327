import type { Run } from "../../sim/session/run.ts"
import type { Progress } from "../lessons/lesson.ts"
import type { Files } from "../platform/files.ts"
import type { KeptExchange } from "../terminal/command-line.ts"

/** What somebody has done at one address of the page. */
export interface Visit {
  /** Undefined for a cluster that runs elsewhere. */
  readonly run?: Run
  /** The run began with a link that went another way here. */
  readonly isRedone?: boolean
  readonly isPaused?: boolean
  readonly files: Files
  /** The learner's changes to a lesson's files, from before it started again. They return once a link's step is reached. */
  readonly edits?: Files | undefined
  /** Restores the shell's variables, functions and directory. */
  readonly profile?: string
  readonly history?: ReadonlyArray<string>
  readonly exchanges?: ReadonlyArray<KeptExchange>
  readonly progress?: Progress
}

/** In the tab's own storage, which goes with the tab: a run has its secrets. The number is that of the format. */
const keyOf = (hash: string): string => `drydock visit 1 ${location.pathname}${hash}`

export function keptVisit(hash: string): Visit | undefined {
  try {
    return (JSON.parse(sessionStorage.getItem(keyOf(hash)) ?? "null") as Visit | null) ?? undefined
  } catch {
    return undefined
  }
}

/** Undefined forgets it. False: the storage is full, or forbidden. */
export function keepVisit(hash: string, visit: Visit | undefined): boolean {
  try {
    sessionStorage.removeItem(keyOf(hash))
    if (visit) sessionStorage.setItem(keyOf(hash), JSON.stringify(visit))
    return true
  } catch {
    return false
  }
}
