import type { ElectionSpec } from "../../sim/chaos/index.ts"

/** An election with bugs that can be switched on, one at a time. Each file in protocols/ exports one as `protocol`. */
export interface Protocol<Bug extends string = string> {
  readonly bugs: ReadonlyArray<Bug>
  /** Without a bug, it must pass its checks. */
  election(bug?: Bug): ElectionSpec
}
