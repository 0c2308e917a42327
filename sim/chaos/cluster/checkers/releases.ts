import type { ServiceSpec } from "../../../../core/model/service.ts"
import type { ReleaseRecord } from "../../../../core/model/stack.ts"
import type { Reader } from "../../../../core/store/reader.ts"
import { versionOf } from "../../../actions/stacks.ts"
import type { Checker, CommittedEntry } from "../observation.ts"
import type { OperatorRequest } from "../operator-requests.ts"

type Specs = ReadonlyArray<ServiceSpec>

const describeVersion = (spec: ServiceSpec): string =>
  `${spec.Name} ${versionOf(spec) ? `v${versionOf(spec)}` : "original"}`

const describeVersions = (specs: Specs): string => specs.map(describeVersion).sort().join(", ")

/** Describes a stack, such as "shop_api v2 x3, shop_metrics original". */
function describeStack(specs: Specs): string {
  const scale = ({ Mode }: ServiceSpec): string => (Mode?.Replicated ? ` x${Mode.Replicated.Replicas ?? 1}` : "")
  return specs
    .map((spec) => describeVersion(spec) + scale(spec))
    .sort()
    .join(", ")
}

/** Whether the leader has judged the release good. `GoodReleasesRan` compares that with the containers. */
const isGood = ({ Release }: ReleaseRecord): boolean => Release.Outcome?.State === "good"

/**
 * Checks that each deploy or rollback of the operator is committed whole and at most once, and that a rollback returns
 * to the release that the manual promises. It judges a stack from the operator's first release on, and only remembers
 * those of the setup.
 */
export class ReleasesAsRequested implements Checker {
  readonly name = "releases as requested"
  readonly #requests: ReadonlyArray<OperatorRequest>
  /** All releases by ID, including those that the cluster no longer keeps. */
  readonly #releases = new Map<string, ReleaseRecord>()
  /** How many releases there have been of each deploy, and of all rollbacks of a stack. */
  readonly #counts = new Map<string, number>()

  constructor(requests: ReadonlyArray<OperatorRequest>) {
    this.#requests = requests
  }

  committed({ changes, after: store }: CommittedEntry): string | undefined {
    const created: Array<ReleaseRecord> = []
    for (const { table, before, after } of changes) {
      if (table !== "releases" || after === undefined) continue
      this.#releases.set(after.ID, after)
      if (before === undefined && after.Release.Action !== "found") created.push(after)
    }

    for (const record of created.filter(({ Stack }) => this.#isReleasedBySteps(Stack))) {
      const wrong = record.Release.Action === "deploy" ? this.#judgeDeploy(record) : this.#judgeRollback(record)
      const problem = wrong ?? (record === created.at(-1) ? this.#judgeServices(store, record) : undefined)
      if (problem) return `release ${record.Release.Number} of ${record.Stack} ${problem}`
    }
    return undefined
  }

  /**
   * Whether the schedule's steps have deployed or rolled back this stack. A user's setup or checks may also make
   * releases, but their requests are not known here.
   */
  #isReleasedBySteps(stack: string): boolean {
    return this.#requests.some(({ request }) =>
      request.op === "stack.deploy"
        ? request.stack.Name === stack
        : request.op === "stack.rollback" && request.name === stack,
    )
  }

  #count(key: string): number {
    const count = (this.#counts.get(key) ?? 0) + 1
    this.#counts.set(key, count)
    return count
  }

  #judgeDeploy({ Stack, Services }: ReleaseRecord): string | undefined {
    const deploys = this.#requests.flatMap(({ request, outcome }) =>
      request.op === "stack.deploy" && request.stack.Name === Stack ? { ...request, outcome } : [],
    )
    // Only `deploy-stack` gives versions. Other deploys may have only a part of the stack.
    if (!Services.some(versionOf) || !deploys.every(({ stack }) => stack.Services.every(versionOf))) return undefined

    const has = describeStack(Services)
    const asked = deploys.filter(({ stack, outcome }) => outcome !== "refused" && describeStack(stack.Services) === has)
    if (asked.length === 0) return `has ${has}, which no accepted deploy has asked for`
    return this.#count(has) > asked.length ? "repeats a deploy that was already committed" : undefined
  }

  #judgeRollback({ Stack, Services, Release }: ReleaseRecord): string | undefined {
    const { Restores, Undoes } = Release
    const earlier = [...this.#releases.values()].filter(
      (other) => other.Stack === Stack && other.Release.Number < Release.Number,
    )
    const target = earlier.find((other) => other.Release.Number === Restores)
    if (target === undefined) return `returns to release ${Restores}, which never existed`
    if (Undoes !== undefined) return this.#judgeConsent(earlier.at(-1)) ?? judgeUndo(Services, target, earlier)

    const rollbacks = this.#requests.flatMap(({ request }) =>
      request.op === "stack.rollback" && request.name === Stack ? request : [],
    )
    if (this.#count(Stack) > rollbacks.length) return "repeats a rollback that was already committed"
    if (describeStack(Services) !== describeStack(target.Services))
      return `has ${describeStack(Services)}, but returns to release ${Restores}, which had ${describeStack(target.Services)}`

    if (rollbacks.some(({ to, stopMigrations }) => to === Restores || stopMigrations)) return undefined
    const wrong = rollbacks.some(({ to }) => to === undefined)
      ? judgeDefaultTarget(target, earlier)
      : "which nobody has named"
    return wrong && `returns to release ${Restores}, ${wrong}`
  }

  /** Checks that the leader undoes a deploy only if the deploy has asked for that. */
  #judgeConsent(failed: ReleaseRecord | undefined): string | undefined {
    const version = failed?.Release.Action === "deploy" && versionOf(failed.Services[0])
    if (!failed || !version) return undefined

    // A deploy without a version also counts, because it may have left the failed release's version in place.
    const isAsked = this.#requests.some(
      ({ request }) =>
        request.op === "stack.deploy" &&
        request.undo &&
        request.stack.Name === failed.Stack &&
        (versionOf(request.stack.Services[0]) ?? version) === version,
    )
    return isAsked ? undefined : `undoes release ${failed.Release.Number}, whose deploy has not asked for that`
  }

  /** Checks that all services change in the entry that records the release. */
  #judgeServices(store: Reader, { Stack, Services }: ReleaseRecord): string | undefined {
    const mayBeOverwritten = this.#requests.some(
      ({ request, outcome }) => outcome === "unknown" && request.op.startsWith("service."),
    )
    const has = describeStack(store.find("services", "stack", Stack).map(({ Spec }) => Spec))
    return mayBeOverwritten || has === describeStack(Services)
      ? undefined
      : `is ${describeStack(Services)}, but its entry leaves ${has}`
  }
}

/** Checks that, without `--to`, a rollback returns to the last good release that differs from the current one. */
function judgeDefaultTarget(target: ReleaseRecord, earlier: ReadonlyArray<ReleaseRecord>): string | undefined {
  const last = earlier.at(-1) ?? target
  if (last.Release.Action === "rollback") return "although a second rollback needs --to"
  if (target === last) return "which it should undo"
  if (!isGood(target)) return "which is not good"

  const better = earlier
    .slice(earlier.indexOf(target) + 1)
    .findLast((other) => isGood(other) && describeStack(other.Services) !== describeStack(last.Services))
  return better && `although release ${better.Release.Number} is good and newer`
}

/** Checks that the leader's own rollback returns to the last good release, but keeps what users have scaled. */
function judgeUndo(services: Specs, target: ReleaseRecord, earlier: ReadonlyArray<ReleaseRecord>): string | undefined {
  if (target !== earlier.findLast(isGood))
    return `returns to release ${target.Release.Number}, which is not the last good one`

  const failed = earlier.at(-1)?.Services ?? []
  const isChanged = (spec: ServiceSpec): boolean =>
    !target.Services.some((good) => describeVersion(good) === describeVersion(spec))
  const dropped = target.Services.filter(({ Name }) => !failed.some((spec) => spec.Name === Name))
  const changed = new Set([...failed.filter(isChanged), ...dropped].map(({ Name }) => Name))
  const [has, had] = [services, target.Services].map((specs) =>
    describeVersions(specs.filter(({ Name }) => changed.has(Name))),
  )
  return has === had ? undefined : `undoes a failed release, but has ${has} instead of ${had}`
}
