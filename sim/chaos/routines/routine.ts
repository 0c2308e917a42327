import type { Random } from "../../../core/random.ts"
import type { Action } from "../../actions/table.ts"

/** What one routine may use. */
export interface Props {
  readonly random: Random
  /** A name and a port that no other routine of the run has. */
  readonly service: string
  readonly port: number
  readonly hosts: ReadonlyArray<string>
  readonly workers: ReadonlyArray<string>
}

/** Something that operators do in several steps, each of which needs those before it. */
export type Routine = (props: Props) => ReadonlyArray<Action>
