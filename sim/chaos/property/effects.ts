// Which faults of a search took effect, so that it can report what it has not tested.
import type { FaultKind } from "../../actions/row.ts"

/** The names under which `faults` can ask for one fault. */
export type Effect = ReadonlyArray<string>

/**
 * The fault kinds that a step counts for besides its row's `kind`, by the step's name. A row has a `kind` only if it is
 * drawn straight from the table.
 */
const kindsOfSteps: Readonly<Record<string, ReadonlyArray<FaultKind>>> = {
  "partial-partition": ["partial-partition"],
  change: ["membership"],
  demote: ["membership"],
  drain: ["drain", "maintenance"],
  pause: ["pause"],
  scale: ["scale"],
  "force-update": ["update"],
  rollback: ["rollback"],
  "remove-service": ["remove"],
  exit: ["kill"],
  oom: ["kill"],
  unhealthy: ["kill"],
  "deploy-stack": ["deploy"],
  "rollback-stack": ["rollback-stack"],
  "create-service": ["create"],
  "shut-down": ["maintenance"],
  "engine-down": ["maintenance"],
  "engine-hangs": ["maintenance"],
  "remove-node": ["replace-node"],
}

const repairs = [
  "start",
  "start-all",
  "thaw",
  "resume",
  "heal",
  "heal-link",
  "rejoin",
  "engine-up",
  "recover-engine",
  "activate",
]

/** Steps of a Raft group that do nothing while no member leads. */
export const needsLeader = (step: string): boolean => step === "change" || step.endsWith("-leader")

const clientSteps = ["read", "write", "load", "propose", "propose-to-leader"]

/** The effect of a step that was carried out, or undefined if it is no fault. */
export function effectOf(step: string, rowKind: FaultKind | undefined, isTriggered: boolean): Effect | undefined {
  if (repairs.includes(step) || clientSteps.includes(step)) return undefined
  return [...(rowKind ? [rowKind] : []), ...(kindsOfSteps[step] ?? []), ...(isTriggered ? ["trigger"] : [])]
}

/** The faults of one run. It iterates over those that have taken effect. */
export class Effects implements Iterable<Effect> {
  readonly #begun: Array<{ readonly effect: Effect; readonly hasHit: (() => boolean) | undefined }> = []
  readonly #skipped = new Set<Effect>()

  /** Records a fault. For one that waits for a message, `hasHit` returns whether one came. */
  add(effect: Effect | undefined, hasHit?: () => boolean): void {
    if (effect) this.#begun.push({ effect, hasHit })
  }

  skip(effect: Effect | undefined): void {
    if (effect) this.#skipped.add(effect)
  }

  *[Symbol.iterator](): Iterator<Effect> {
    for (const { effect, hasHit } of this.#begun) if (!this.#skipped.has(effect) && (hasHit?.() ?? true)) yield effect
  }
}

/** Warns of listed kinds that never took effect, and returns the summary with that warning. `reasons`: by kind. */
export function reportUntested(
  summary: string,
  listed: Iterable<string>,
  effects: ReadonlyArray<Effect>,
  reasons: Readonly<Record<string, string>> = {},
): string {
  const tested = new Set(effects.flat())
  const untested = [...new Set(listed)].filter((kind) => !tested.has(kind))
  if (untested.length === 0) return summary

  const kinds = new Intl.ListFormat("en-GB", { type: "disjunction" }).format(untested.map((kind) => `"${kind}"`))
  const warning = [
    `Not tested: no fault of the kind ${kinds} took effect.`,
    ...untested.flatMap((kind) => reasons[kind] ?? []),
  ].join(" ")
  console.warn(`drydock: ${warning} Check that it has something to act on, or raise numRuns.`)
  return `${summary} ${warning}`
}
