// The plan of a deploy or a rollback, from the managers' preview of it.

import { bySentence } from "../../../client/tasks/output.ts"
import { isCheck } from "../../../core/model/check.ts"
import { isJobMode, modeOf, replicasOf } from "../../../core/model/defaults.ts"
import { hasTriggers, triggersOf } from "../../../core/model/labels/values/triggers.ts"
import { usesOf } from "../../../core/model/mounts.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { descope } from "../../../core/model/stack.ts"
import type { Deployed, ShownStep } from "../../../nodes/protocol/release.ts"
import { describeChanges, shownImage, withoutVersion } from "./changes.ts"
import { foldedList, foldRepeats, repeats_max } from "./fold.ts"

export type Row = readonly [topic: string, text: string, summary?: Summary]

/** The short form of a row, "NAMES: TEXT". */
interface Summary {
  readonly names: ReadonlyArray<string>
  readonly text: string
  /** Whether the text is about the names as a group, so that no other row's names may join them. */
  readonly isGroup?: boolean
}

/** A row about these names, if there are any. */
export function rowFor(
  topic: string,
  subjects: ReadonlyArray<string>,
  text: string,
  { isGroup = false } = {},
): ReadonlyArray<Row> {
  const names = [...new Set(subjects)]
  return names.length > 0 ? [[topic, `${names.join(", ")}: ${text}`, { names, text, isGroup }]] : []
}

/** Joins many rows that say the same about different names, and shortens long lists. */
export function foldRows(rows: ReadonlyArray<Row>): ReadonlyArray<Row> {
  const joined = foldRepeats(
    rows,
    ([topic, , summary]) => (summary && !summary.isGroup ? `${topic} ${summary.text}` : undefined),
    (alike, [topic, text, summary]): Row => {
      const names = alike.flatMap(([, , other]) => other?.names ?? [])
      return [topic, text, { names, text: summary?.text ?? text }]
    },
  )
  return joined.map(([topic, text, summary]) => [
    topic,
    summary && summary.names.length > 1 ? `${foldedList(summary.names)}: ${summary.text}` : text,
  ])
}

const topic_min = 9

/** Aligns rows under their title. A topic is not repeated for a service's further changes. */
export function planLines(title: string, changes: ReadonlyArray<Row>, notes: ReadonlyArray<Row> = []): Array<string> {
  const width = Math.max(topic_min, ...changes.map(([topic]) => topic.length + 1))
  const line = (topic: string, text: string): string => `  ${topic.padEnd(width)} ${text}`
  return [
    `${title}:${changes.length === 0 ? " no changes" : ""}`,
    ...changes.map(([topic, text]) => line(topic, text)),
    ...notes.flatMap(([topic, text]) =>
      bySentence(text, line(topic, "").length).map((sentence, index) => line(index === 0 ? topic : "", sentence)),
    ),
  ]
}

const signs = { create: "+", update: "~", replace: "~", retry: "~", remove: "-", keep: " " } as const

/** Returns the rows for a plan's changes. `specs` are those that would be deployed, as far as they are known. */
export function changeRows(
  stack: string,
  { Steps, Restores }: Pick<Deployed, "Steps" | "Restores">,
  specs: ReadonlyArray<ServiceSpec> = [],
  isFolded = false,
): ReadonlyArray<Row> {
  const rows = Steps.filter(({ Kind }) => Kind === "service").flatMap((step) =>
    describeStep(step, specs, Restores !== undefined, isFolded).map(
      (text, index): Row => [index === 0 ? `${signs[step.Action]} ${descope(stack, step.Name)}` : "", text],
    ),
  )
  if (rows.length > 0) return rows

  // Networks, secrets and configs get rows only if no service changes, because the rows of services usually name them.
  return Steps.filter(({ Action }) => Action !== "keep").map(({ Action, Kind, Name }) => [
    `${signs[Action]} ${Kind}`,
    Name,
  ])
}

function describeStep(
  step: ShownStep,
  specs: ReadonlyArray<ServiceSpec>,
  isRollback: boolean,
  isFolded: boolean,
): ReadonlyArray<string> {
  switch (step.Action) {
    case "create":
      return [
        describeCreated(
          specs.find(({ Name }) => Name === step.Name),
          isFolded,
        ),
      ]
    case "update": {
      const changes = describeChanges(step, isRollback, isFolded)
      return changes.length > 0 ? changes : ["runs again"]
    }
    case "replace":
      return ["is removed and created again", ...describeChanges(step, isRollback, isFolded)]
    case "retry":
      return ["is unchanged, and is tried again"]
    case "remove":
      return ["is removed. Its volumes are kept"]
    case "keep":
      return []
  }
}

function describeJob(spec: ServiceSpec): string {
  if (!hasTriggers(spec)) return "a job"
  const { Cron, Timezone = "UTC" } = triggersOf(spec)
  return Cron === undefined ? "a job for 'drydock compose run'" : `a job at "${Cron}" (${Timezone})`
}

function describeCreated(spec: ServiceSpec | undefined, isFolded: boolean): string {
  if (spec === undefined) return "is created"
  const { Image = "", Secrets = [] } = spec.TaskTemplate.ContainerSpec ?? {}
  const mounted = usesOf(spec).flatMap(({ kind, volume }) => ((kind === "named" || kind === "driver") && volume) || [])
  const volumes = [...new Set(mounted)]
  const mode = modeOf(spec)
  const named = (kind: string, names: ReadonlyArray<string>): ReadonlyArray<string> =>
    isFolded && names.length > repeats_max ? [`${names.length} ${kind}s`] : names.map((name) => `${kind} ${name}`)
  return [
    shownImage(Image),
    ...(isCheck(spec) ? ["a check"] : []),
    ...(isJobMode(mode) && !isCheck(spec) ? [describeJob(spec)] : []),
    ...(mode.startsWith("global") ? ["on every node"] : []),
    ...(mode === "replicated" && replicasOf(spec) !== 1 ? [`${replicasOf(spec)} replicas`] : []),
    ...named(
      "secret",
      Secrets.map(({ SecretName }) => withoutVersion(SecretName)),
    ),
    ...named("volume", volumes),
  ].join(", ")
}
