/** A run as plain data, drawn from a seed. It determines everything that happens. */
export interface ChaosPlan {
  readonly seed: number
  readonly steps: ReadonlyArray<unknown>
  readonly clients?: ReadonlyArray<unknown>
}

export interface Failure {
  /**
   * The name of the check that failed, or "event limit", "assertion" for an InvariantViolation, or "error" for another
   * exception.
   */
  readonly kind: string
  readonly at_ms: number
  readonly what: string
}

export interface Run<Figures> {
  readonly failure: Failure | undefined
  readonly figures: Figures
}

/** What some runs have tested, for people. */
export interface Account {
  readonly virtual_ms: number
  /** The kind of every step that was carried out. */
  readonly steps: ReadonlyArray<string>
  /** The properties that at least one run has put to the test. */
  readonly properties: ReadonlyArray<string>
  readonly untested: ReadonlyArray<string>
  readonly elections_ms: ReadonlyArray<number>
  /** What was not tested, in sentences. */
  readonly remarks: ReadonlyArray<string>
}

export function splitByTested(
  names: ReadonlyArray<string>,
  tested: ReadonlyArray<string>,
): Pick<Account, "properties" | "untested"> {
  return {
    properties: names.filter((name) => tested.includes(name)),
    untested: names.filter((name) => !tested.includes(name)),
  }
}

/** One kind of chaos run, such as on Raft groups or on whole clusters. */
export interface ChaosSuite<Plan extends ChaosPlan, Figures> {
  /** The npm script that replays a seed. */
  readonly script: string
  readonly draw: (seed: number) => Plan
  /** Runs a plan. The run is deterministic, with or without a log. */
  readonly play: (plan: Plan, options?: { readonly log: (at_ms: number, line: string) => void }) => Run<Figures>
  readonly describe: (plan: Plan) => ReadonlyArray<string>
  readonly account?: (runs: ReadonlyArray<Figures>) => Account
  /** The totals of some runs in one line, then any details. */
  readonly summarize: (runs: ReadonlyArray<Figures>) => readonly [string, ...ReadonlyArray<string>]
}
