import { seconds } from "../../../core/instant.ts"
import { differencesBetween } from "../repetition/differences.ts"
import { OriginalRun } from "../repetition/original-run.ts"
import { Sequel } from "../replay.ts"
import type { Act, Run } from "../run.ts"
import { secretsIn } from "./secrets.ts"
import { SharedSession } from "./shared-session.ts"
import { type Allowance, Texts } from "./texts.ts"

/** How a run is shared. */
export interface Sharing extends Allowance {
  /** The secrets that the sender has besides those in the run's requests, such as the contents of their source files. */
  readonly secrets?: ReadonlyArray<string>
  /** The paths at which the sender's compose files put secrets into containers. */
  readonly secretTargets?: ReadonlyArray<string>
}

/** How long both runs go on before they are compared. A service that was just deployed has not failed yet. */
const settling_ms = seconds(30)

/**
 * A run with only what a link may have. What is dropped may have affected the run, so the inputs are repeated in a new
 * session. The run of that session is shared, so that every recipient gets the same result. Its warnings say how it
 * differs from the original.
 */
export function sharedRun(run: Run, sharing: Sharing = {}): Run {
  const { entries, end = entries.at(-1), from } = run
  const inputs = entries.map(({ input }) => input)
  const sent = inputs.flatMap((input) => [...secretsIn(input, sharing.secretTargets)])
  const texts = new Texts(sharing, [...(sharing.secrets ?? []), ...sent])
  const original = new OriginalRun(run.options)
  if (end) new Sequel(original, entries).runUntil(end.at + settling_ms)

  const attempt = (trustsFiles: boolean): Run & { readonly warnings: ReadonlyArray<string> } => {
    const session = new SharedSession(original, inputs, texts.withOwnMarkers(), trustsFiles)
    if (end === undefined) return { options: session.options, entries, warnings: [] }
    session.repeat(entries, end)
    const { soFar } = session
    session.run(settling_ms)
    const acts = sharedActs(run.acts ?? [], session.actions, texts)
    return { ...soFar, acts, warnings: [...session.skipped, ...differencesBetween(original.world, session.world)] }
  }
  // With the sender's values, most programs work although their secrets have other contents. If not, placeholders do.
  const first = attempt(sharing.includesValues === true)
  const second = sharing.includesValues && first.warnings.length > 0 ? attempt(false) : first
  const { warnings, ...shared } = second.warnings.length < first.warnings.length ? second : first

  const files = Object.entries(run.files ?? {}).filter(
    (file) => sharing.includesValues && file.every((text) => texts.keeps(text)),
  )
  const advice = sharing.includesValues
    ? "A recording repeats the run exactly, but has its secrets."
    : 'A link that is made with "Include my values" may come closer.'
  return {
    ...shared,
    ...(from !== undefined && { from }),
    ...(files.length > 0 && { files: Object.fromEntries(files) }),
    ...(warnings.length > 0 && { warnings: [...warnings, advice] }),
  }
}

/** The lines of the terminal that a link keeps. The `actions` until the next line replace any other. */
function sharedActs(acts: ReadonlyArray<Act>, actions: ReadonlyArray<Act>, texts: Texts): ReadonlyArray<Act> {
  const kept = acts.filter(({ line }) => texts.keeps(line)).map(({ at, line }) => ({ at, line }))
  const droppedAt = new Set(acts.flatMap(({ at, line }) => (texts.keeps(line) ? [] : at)))
  const described = actions
    .filter(({ line }, at, all) => line !== all[at - 1]?.line)
    .filter((action) => droppedAt.has(Math.max(...acts.flatMap(({ at }) => (at <= action.at ? at : [])))))
  return [...kept, ...described].sort((a, b) => a.at - b.at)
}
