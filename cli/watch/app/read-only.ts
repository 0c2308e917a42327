import type { State } from "./state.ts"

/** The keys that change the cluster. A shell counts, since anything can be done in it. */
export const changingKeys: ReadonlySet<string> = new Set([..."DPAMSRriUXKcsxh", "ctrl-k"])

/** The keys that control a simulation's clock, which all viewers share. In the past they only control the playback. */
const clockKeys: ReadonlySet<string> = new Set([..." .,+=-", "space"])

export const isLocked = ({ isReadOnly, past }: State, key: string): boolean =>
  isReadOnly && (changingKeys.has(key) || (past === undefined && clockKeys.has(key)))

export const readOnlyMessage = "this screen is read-only"
