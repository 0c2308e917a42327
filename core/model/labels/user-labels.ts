// All labels that users write. Their validation and docs/reference/labels.md come from this table.

import { checkLabel, checkTimeoutLabel, parseCheckTimeout } from "../check.ts"
import { togetherLabel } from "../together.ts"
import { isVolumePolicy } from "../volume.ts"
import { earlyNamesLabel, rotateLogsLabel } from "./project-labels.ts"
import { isRollbackChoice, rollbackLabel } from "./rollback-label.ts"
import { backupLabel, overlapLabel, shareLabel, volumeLabel } from "./volume-labels.ts"

/** The compose key under which a label is written: that of the service, or that of its containers. */
export type LabelPlace = "deploy.labels" | "labels"

interface Values {
  /** The allowed values in words, to follow "must be" in an error. */
  readonly text: string
  readonly accepts: (value: string) => boolean
}

export interface UserLabel {
  readonly name: string
  /** A placeholder for what the user appends to the name, such as "/PATH". */
  readonly suffix?: string
  readonly values: Values
  readonly places: ReadonlyArray<LabelPlace>
  /** Another label without which this one has no effect. */
  readonly needs?: string
  /** What the label does, in Markdown. */
  readonly meaning: string
}

const flag: Values = { text: "true or false", accepts: (value) => value === "true" || value === "false" }
const policy: Values = { text: "follow, stay or per-node", accepts: isVolumePolicy }
const skip: Values = { text: "skip", accepts: (value) => value === "skip" }
const ofService: ReadonlyArray<LabelPlace> = ["deploy.labels"]
const ofEither: ReadonlyArray<LabelPlace> = ["deploy.labels", "labels"]

export const userLabels: ReadonlyArray<UserLabel> = [
  {
    name: checkLabel,
    values: { ...flag, text: '"true" or "false"' },
    places: ofService,
    meaning: "Makes the service a [check](../guides/checks.md)",
  },
  {
    name: checkTimeoutLabel,
    values: { text: "a duration such as 15m", accepts: (value) => parseCheckTimeout(value) !== undefined },
    places: ofService,
    needs: checkLabel,
    meaning: "The time in which a check has to pass",
  },
  {
    name: rollbackLabel,
    values: { text: "rerun or skip", accepts: isRollbackChoice },
    places: ofEither,
    meaning: "Whether a [rollback](release-reference.md#jobs-in-a-rollback) runs a job",
  },
  {
    name: volumeLabel,
    values: policy,
    places: ofService,
    meaning: "Keeps a service [with its data](volumes.md#keep-a-service-with-its-data)",
  },
  { name: `${volumeLabel}.`, suffix: "/PATH", values: policy, places: ofService, meaning: "The same for one mount" },
  {
    name: backupLabel,
    values: skip,
    places: ofService,
    meaning: "Leaves a service's data [out of backups](../guides/backup.md#leave-data-out)",
  },
  { name: `${backupLabel}.`, suffix: "/PATH", values: skip, places: ofService, meaning: "The same for one mount" },
  {
    name: overlapLabel,
    values: flag,
    places: ofService,
    meaning: "Lets an [update start first](volumes.md#update-without-an-outage) on a writable volume",
  },
  {
    name: shareLabel,
    values: flag,
    places: ofEither,
    meaning: "Allows a second writer on a [protected volume](volumes.md)",
  },
  {
    name: togetherLabel,
    suffix: "KEY",
    values: { text: "true", accepts: (value) => value === "true" },
    places: ofService,
    meaning: "Keeps a stack's services with the same key on one node",
  },
  {
    name: earlyNamesLabel,
    values: flag,
    places: ofService,
    meaning: "Makes [DNS names](networking.md#dns-names) resolve while tasks start",
  },
  {
    name: rotateLogsLabel,
    values: flag,
    places: ofService,
    meaning: "Limits the size of [logs](project-reference.md)",
  },
]

export const spellingOf = ({ name, suffix = "" }: UserLabel): string => name + suffix

export const userLabelOf = (key: string): UserLabel | undefined =>
  userLabels.find(({ name, suffix }) => (suffix ? key.startsWith(name) : key === name))

/** The error for a label's invalid value. Undefined if the value is valid, or if the label is not in the table. */
export function labelValueError(key: string, value: string): string | undefined {
  const values = userLabelOf(key)?.values
  return values && !values.accepts(value)
    ? `label ${key} must be ${values.text}, not ${JSON.stringify(value)}`
    : undefined
}
