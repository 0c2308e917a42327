// A job of a compose file's `jobs`. It is a replicated job with 0 completions, so that no update runs it, and neither
// does a leader of an earlier release. Only scheduler/triggers/ gives it tasks.

import { bool, struct, type TypeOf, text } from "../../../go/json/types.ts"
import type { Labels } from "../../common.ts"
import { JsonLabel, wordError } from "./json-label.ts"

const Triggers = struct("Triggers", { Manual: bool, Cron: text, Timezone: text, Concurrency: text, MissedFires: text })
export interface Triggers extends TypeOf<typeof Triggers> {}

/** The service label that carries a job's triggers. */
export const triggersLabel: JsonLabel<Triggers> = new JsonLabel(
  "drydock.triggers",
  Triggers,
  {},
  ({ Concurrency, MissedFires }) =>
    wordError("Concurrency", Concurrency, ["forbid", "queue"]) ??
    wordError("MissedFires", MissedFires, ["one", "skip"]),
)

/** The label of a job that the project's file no longer has. It is in the spec, so that each release remembers it. */
export const retiredLabel = "drydock.retired"

interface Labelled {
  readonly Labels?: Labels
}

export const hasTriggers = ({ Labels }: Labelled): boolean => triggersLabel.isIn(Labels)

export const triggersOf = ({ Labels }: Labelled): Triggers => triggersLabel.value(Labels)

export const isRetired = ({ Labels }: Labelled): boolean => Labels?.[retiredLabel] === "true"
