import * as Result from "effect/Result"
import { withoutDescriptiveLabels } from "../../../core/model/labels/own-labels.ts"
import { withNewestLogin } from "../../../core/model/logins.ts"
import { referencesOf } from "../../../core/model/reference-ids.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { type ReleaseRecord, stackNameOf } from "../../../core/model/stack.ts"
import { isGood } from "../../../core/model/worked.ts"
import { shellWord } from "../../../core/shell-word.ts"
import type { Reader } from "../../../core/store/reader.ts"
import type { Work } from "../../../core/work.ts"
import type { WantedStack } from "../../protocol/release.ts"
import { specWork } from "./plan-services.ts"
import { differingServices, haveSameTasks, releasesOf, specsOf } from "./records.ts"
import { withWrittenPaths } from "./written-paths.ts"

/**
 * The release to return to, or why there is none. By default it is the last good one that differs in more than
 * descriptive labels.
 */
export function* rollbackTarget(
  reader: Reader,
  stack: string,
  to: number | undefined,
): Work<Result.Result<ReleaseRecord, string>> {
  const records = releasesOf(reader, stack)
  const last = records.at(-1)
  if (last === undefined) return Result.fail(`nothing found in stack: ${stack}`)
  if (to !== undefined) {
    const named = records.find(({ Release }) => Release.Number === to)
    const kept = records.map(({ Release }) => Release.Number).join(", ")
    return named ? Result.succeed(named) : Result.fail(`stack ${stack} has no release ${to}; the cluster keeps ${kept}`)
  }
  // The release before a rollback is the one that was undone. A repeated command must not bring it back.
  const { Restores } = last.Release
  if (Restores !== undefined)
    return Result.fail(`the last release of ${stack} is itself a rollback, to ${Restores}. Name a release with --to`)
  const earlier = records.slice(0, -1)
  const present = last.Services.map(withoutDescriptiveLabels)
  for (const record of earlier.filter(isGood).toReversed()) {
    const differing = yield* differingServices(record.Services.map(withoutDescriptiveLabels), present)
    if (differing.length > 0) return Result.succeed(record)
  }
  const hint = earlier.every(isGood)
    ? ""
    : ". To return to one that has failed or was never seen working, name it with --to"
  return Result.fail(`stack ${stack} has no earlier release to return to${hint}`)
}

/**
 * Warns of a rollback that changes no version, and names the good release with the version before. A scaling or a
 * `compose stop` is a release too, and a rollback that undoes only that leaves a bad version running.
 */
export function* sameVersionWarnings(reader: Reader, target: ReleaseRecord): Work<ReadonlyArray<string>> {
  const { Stack, Release } = target
  if (!(yield* runSameVersion(target.Services, specsOf(reader, Stack)))) return []

  const earlier = releasesOf(reader, Stack).filter((record) => record.Release.Number < Release.Number && isGood(record))
  for (const record of earlier.toReversed()) {
    if (yield* runSameVersion(record.Services, target.Services)) continue
    const command = `drydock stack rollback --to ${record.Release.Number} ${shellWord(Stack)}`
    return [
      `no image changes, because release ${Release.Number} has the version that runs now. For the version before: ${command}`,
    ]
  }
  return []
}

function* runSameVersion(a: ReadonlyArray<ServiceSpec>, b: ReadonlyArray<ServiceSpec>): Work<boolean> {
  const byName = new Map(a.map((spec) => [spec.Name, spec]))
  for (const spec of b) {
    yield specWork
    const other = byName.get(spec.Name)
    if (other === undefined || !haveSameTasks(other, spec)) return false
  }
  return a.length === b.length
}

/** A release as a stack to deploy. Its own networks are created again if they were removed. */
export function wantedBy(reader: Reader, { Stack, Services, Networks }: ReleaseRecord): WantedStack {
  const names = new Map(Networks.map(({ ID, Spec }) => [ID, Spec.Name]))
  const networks = Networks.map(({ Spec }) => Spec)
  const present = reader.find("services", "stack", Stack)
  const withNetworkNames = (spec: ServiceSpec): ServiceSpec => {
    const named = spec.TaskTemplate.Networks?.map(({ Target = "", ...rest }) => ({
      Target: names.get(Target) ?? Target,
      ...rest,
    }))
    return named ? { ...spec, TaskTemplate: { ...spec.TaskTemplate, Networks: named } } : spec
  }
  // The release's own login may have expired. So a service gets its newest login, and one that was removed gets that of
  // another service in its stack.
  const withLogin = (spec: ServiceSpec): ServiceSpec => {
    if (spec.TaskTemplate.ContainerSpec?.PullOptions === undefined) return spec
    const own = present.find(({ Spec }) => Spec.Name === spec.Name)
    return { ...spec, TaskTemplate: withNewestLogin(spec.TaskTemplate, own, ...present) }
  }
  return {
    Name: Stack,
    Networks: networks.filter((spec) => stackNameOf(spec) === Stack),
    ExternalNetworks: networks.filter((spec) => stackNameOf(spec) !== Stack).map(({ Name }) => Name),
    Secrets: [],
    Configs: [],
    Services: Services.map(withNetworkNames)
      .map(withLogin)
      .map((spec) => withWrittenPaths(reader, spec)),
  }
}

/** Warnings about the secrets and configs of a release that somebody has removed. */
export function removedFiles(reader: Reader, { Services, Release }: ReleaseRecord): ReadonlyArray<string> {
  const removed = Services.flatMap(referencesOf).filter(({ kind, id }) => !reader.get(`${kind}s`, id))
  const sentences = removed.map(({ kind, name }) => {
    const exists = reader.find(`${kind}s`, "name", name).length > 0
    const consequence = exists ? "The one that now has its name is used" : "Create it again to roll back"
    return `${kind} ${name} of release ${Release.Number} was removed. ${consequence}`
  })
  return [...new Set(sentences)]
}
