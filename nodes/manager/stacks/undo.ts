// What an automatic rollback returns to, and what it leaves alone.

import * as Result from "effect/Result"
import { replicasOf } from "../../../core/model/defaults.ts"
import { describeCheckout, isSameCheckout } from "../../../core/model/in-place.ts"
import { isRunOnce } from "../../../core/model/labels/values/dependencies.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import type { ReleaseRecord } from "../../../core/model/stack.ts"
import { isGood } from "../../../core/model/worked.ts"
import { shellWord } from "../../../core/shell-word.ts"
import type { Reader } from "../../../core/store/reader.ts"
import type { Work } from "../../../core/work.ts"
import { dataFactsOf, hasMounted } from "../../../scheduler/data/known-data.ts"
import { takenData } from "../../../scheduler/data/taken-data.ts"
import type { WantedStack } from "../../protocol/release.ts"
import { isSameButForScale, isSameSpec, releasesOf, specsOf } from "./records.ts"
import { wantedBy } from "./rollback.ts"

const byName = (specs: ReadonlyArray<ServiceSpec> = []): ReadonlyMap<string, ServiceSpec> =>
  new Map(specs.map((spec) => [spec.Name, spec]))

/** The last good release, or why only a user may decide to return to it. */
export function* undoTarget(reader: Reader, failed: ReleaseRecord): Work<Result.Result<ReleaseRecord, string>> {
  const { Stack } = failed
  const earlier = releasesOf(reader, Stack).slice(0, -1)
  const target = earlier.findLast(isGood)
  if (target === undefined)
    return Result.fail(`there is no good release to return to. Its logs: drydock stack logs ${shellWord(Stack)}`)

  const effect = yield* furtherEffect(reader, target, earlier.slice(earlier.indexOf(target) + 1), failed)
  if (effect === undefined) return Result.succeed(target)
  const command = `drydock stack rollback --to ${target.Release.Number} ${shellWord(Stack)}`
  return Result.fail(`the last good release would also ${effect}. To return to it: ${command}`)
}

/**
 * What else a return to `target` would change, beyond undoing the failed release. The releases `between` are not good,
 * but parts of them may have served for long.
 */
function* furtherEffect(
  reader: Reader,
  target: ReleaseRecord,
  between: ReadonlyArray<ReleaseRecord>,
  failed: ReleaseRecord,
): Work<string | undefined> {
  if (!isSameCheckout(target.Checkout, failed.Checkout))
    return `leave behind what was written to ${failed.Checkout ? describeCheckout(failed.Checkout) : "the project's volumes"}`

  const before = between.at(-1)
  if (before === undefined) return undefined
  const [wanted, had] = [byName(target.Services), byName(before.Services)]
  const { Skipped = [], UndoFor = [] } = failed.Trial

  // The target is compared with the release before the failed one, because what only the failed one has added goes with
  // it.
  const declares = (spec: ServiceSpec, path: string): boolean => hasMounted(reader, spec, path)
  const facts = { ...(yield* dataFactsOf(reader, failed.Stack)), declares: { before: declares, after: declares } }
  const taken = takenData(before.Services, wantedBy(reader, target).Services, facts).find(
    ({ Stake }) => Stake !== "files",
  )
  if (taken) return `change the volumes of ${taken.Service}`

  for (const [name, spec] of had) {
    const old = wanted.get(name)
    if (old === undefined) {
      if (between.some((record) => mayHaveServed(record, name))) return `remove ${name}`
    } else if (secretsOf(old) !== secretsOf(spec)) return `change the secrets of ${name}`
    else if (Skipped.includes(name) && !UndoFor.includes(name) && !isSameButForScale(old, spec)) return `change ${name}`
  }
  const removed = [...wanted.keys()].find((name) => !had.has(name))
  return removed && `bring back ${removed}`
}

function mayHaveServed({ Services, Release: { Outcome } }: ReleaseRecord, name: string): boolean {
  const spec = Services.find(({ Name }) => Name === name)
  if (spec === undefined || isRunOnce(spec)) return false
  return Outcome?.State === "failed later" || !Outcome?.Failures?.some(({ Name }) => Name === name)
}

const secretsOf = ({ TaskTemplate }: ServiceSpec): string =>
  (TaskTemplate.ContainerSpec?.Secrets ?? [])
    .map(({ SecretName }) => SecretName)
    .sort()
    .join()

/**
 * Keeps what users have done meanwhile: their scaling, and their changes to services that no failed release has
 * touched.
 */
export function withManualChanges(reader: Reader, wanted: WantedStack, target: ReleaseRecord): WantedStack {
  const records = releasesOf(reader, wanted.Name)
  const good = byName(target.Services)
  const before = byName(records.at(-2)?.Services)
  const failed = byName(records.at(-1)?.Services)
  const present = byName(specsOf(reader, wanted.Name))

  const isSame = (a?: ServiceSpec, b?: ServiceSpec): boolean => (a && b ? isSameSpec(a, b) : a === b)
  const Skipped = [...new Set([...good.keys(), ...present.keys()])].filter(
    (name) => isSame(good.get(name), failed.get(name)) && !isSame(good.get(name), present.get(name)),
  )

  const sinceTarget = records.filter(({ Release }) => Release.Number >= target.Release.Number)
  const withScale = (spec: ServiceSpec): ServiceSpec => {
    const now = present.get(spec.Name)
    if (!now?.Mode?.Replicated || !spec.Mode?.Replicated) return spec
    // A service that was rolled back on its own has the number of the release before.
    const released = [before, failed].flatMap((specs) => specs.get(spec.Name) ?? []).map(replicasOf)
    const Mode = released.includes(replicasOf(now)) ? lastScaling(sinceTarget, spec.Name) : now.Mode
    return Mode?.Replicated ? { ...spec, Mode } : spec
  }
  return { ...wanted, Skipped, Services: wanted.Services.filter(({ Name }) => !Skipped.includes(Name)).map(withScale) }
}

/** The mode to which a user last scaled a service between these releases. */
function lastScaling(records: ReadonlyArray<ReleaseRecord>, name: string): ServiceSpec["Mode"] {
  const specs = records.map(({ Services }) => Services.find(({ Name }) => Name === name))
  const scaled = specs.findLast((spec, index) => {
    const before = specs[index - 1]
    return records[index]?.Release.Action === "found" && spec && before && replicasOf(spec) !== replicasOf(before)
  })
  return scaled?.Mode
}
