import { limits } from "../../../core/limits.ts"
import { dependenciesOf } from "../../../core/model/labels/values/dependencies.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import type { Release, ReleaseOutcome, ReleaseRecord, ServiceFailure } from "../../../core/model/stack.ts"
import { hasFailed, hasWorked, isGood } from "../../../core/model/worked.ts"
import { checkInvariant } from "../../../core/store/assertions.ts"
import type { Reader } from "../../../core/store/reader.ts"
import type { Transaction } from "../../../core/store/transaction.ts"
import type { Work } from "../../../core/work.ts"
import { diffSpecs } from "../../../scheduler/spec-diff.ts"
import { isEqualSpec } from "../../../scheduler/spec-equality.ts"
import { checkoutOf } from "./checkouts.ts"
import { outcomeError, successorError } from "./invariants.ts"
import { specWork } from "./plan-services.ts"

/** The kept releases of a stack, the oldest first. */
export function releasesOf(reader: Reader, stack: string): ReadonlyArray<ReleaseRecord> {
  const records = reader.find("releases", "stack", stack).toSorted((a, b) => a.Release.Number - b.Release.Number)
  return records.map((record) => (record === records.at(-1) ? record : closed(record)))
}

/** Closes an earlier release that was stored as open. It has no outcome then, or a failed one without a rollback. */
function closed(record: ReleaseRecord): ReleaseRecord {
  const { Outcome, ...Release } = record.Release
  if (Outcome?.State === "deploying") return { ...record, Release }
  if (Outcome?.Undo?.State !== "pending") return record
  const { Undo: _, ...failed } = Outcome
  return { ...record, Release: { ...Release, Outcome: failed } }
}

export const specsOf = (reader: Reader, stack: string): ReadonlyArray<ServiceSpec> =>
  reader.find("services", "stack", stack).map(({ Spec }) => Spec)

export function outcomeWith(State: ReleaseOutcome["State"], Failures: ReadonlyArray<ServiceFailure>): ReleaseOutcome {
  const [first] = Failures
  return { State, ...(first && { Reason: `${first.Name}: ${first.Reason}` }), Failures }
}

function checkRelease(tx: Transaction, stack: string, number: number, error: string | undefined): void {
  checkInvariant(tx, error === undefined, `release ${number} of ${stack} ${error}`)
}

export function setOutcome(tx: Transaction, record: ReleaseRecord, Outcome: ReleaseOutcome): ReleaseRecord {
  const isLast = tx
    .find("releases", "stack", record.Stack)
    .every(({ Release }) => Release.Number <= record.Release.Number)
  checkRelease(tx, record.Stack, record.Release.Number, outcomeError(record.Release.Outcome, Outcome, isLast))

  const { Failed: _, ...release } = record.Release
  const Failed = hasFailed({ Outcome })
  return tx.update("releases", { ...record, Release: { ...release, Outcome, ...(Failed && { Failed }) } })
}

export const nextReleaseNumber = (reader: Reader, stack: string): number =>
  (releasesOf(reader, stack).at(-1)?.Release.Number ?? 0) + 1

/** Records the stack as it is now as its next release. */
export function recordRelease(
  tx: Transaction,
  Stack: string,
  release: Omit<Release, "Number">,
  more: Pick<ReleaseRecord, "Trial" | "Request" | "Variables">,
): ReleaseRecord {
  const earlier = releasesOf(tx, Stack)
  const number = nextReleaseNumber(tx, Stack)
  const Services = inDependencyOrder(specsOf(tx, Stack))
  const targets = new Set(
    Services.flatMap(({ TaskTemplate }) => TaskTemplate.Networks ?? []).map((network) => network.Target),
  )
  const networks = [...targets].flatMap((id) => tx.get("networks", id ?? "") ?? [])

  checkRelease(tx, Stack, number, successorError(earlier.at(-1), { Number: number, ...release }))

  const undeployed = Services.filter(({ Name }) => !more.Variables?.Services?.includes(Name))
  const needed = [...neededReleases(earlier), ...undeployed.map(({ Name }) => withVariablesOf(earlier, Name))]
  const excess = Math.max(0, earlier.length + 1 - limits.releases)
  for (const { ID } of earlier.filter((record) => !needed.includes(record)).slice(0, excess)) tx.delete("releases", ID)
  const dropsLastGood = earlier.some(isGood) && !releasesOf(tx, Stack).some(isGood)
  checkRelease(tx, Stack, number, dropsLastGood ? "pushes the last good one out of the history" : undefined)

  const Checkout = checkoutOf(tx, Stack)
  return tx.create("releases", {
    ID: `${Stack}.${number}`,
    Stack,
    Release: { Number: number, ...release, Outcome: { State: "deploying" } },
    ...more,
    ...(Checkout && { Checkout }),
    Services,
    Networks: networks.map(({ ID, Spec }) => ({ ID, Spec })),
  })
}

/**
 * The releases that are kept however many broken ones follow: the last one that has worked, which may still run, and
 * two good ones, since one may fail later.
 */
function neededReleases(records: ReadonlyArray<ReleaseRecord>): ReadonlyArray<ReleaseRecord | undefined> {
  const good = records.findLast(isGood)
  const spare = records.findLast((record) => isGood(record) && !isEqualSpec(record.Services, good?.Services))
  return [records.findLast(hasWorked), good, spare]
}

/** The services to which a release's variables apply. */
export function deployedBy({ Variables, Release: { Action, Created, Updated } }: ReleaseRecord): ReadonlyArray<string> {
  return Variables?.Services ?? (Action === "deploy" ? [...Created, ...Updated] : [])
}

/** The last deploy of a service, if that has recorded its variables. It is kept while only other services are deployed. */
function withVariablesOf(records: ReadonlyArray<ReleaseRecord>, service: string): ReleaseRecord | undefined {
  const last = records.findLast((record) => deployedBy(record).includes(service))
  return last?.Variables && last
}

function inDependencyOrder(specs: ReadonlyArray<ServiceSpec>): ReadonlyArray<ServiceSpec> {
  const remaining = new Map(specs.map((spec) => [spec.Name, spec]))
  const ordered: Array<ServiceSpec> = []
  const add = (name: string): void => {
    const spec = remaining.get(name)
    if (spec === undefined) return
    remaining.delete(name)
    for (const { Service } of dependenciesOf(spec)) add(Service)
    ordered.push(spec)
  }
  for (const name of [...remaining.keys()].sort()) add(name)
  return ordered
}

/**
 * Deletes the releases of a stack that has no services. Specs can hold passwords, so releases do not outlive the last
 * service of their stack.
 */
export function forgetEmptyStack(tx: Transaction, stack: string | undefined): void {
  if (stack === undefined || tx.find("services", "stack", stack).length > 0) return
  for (const { ID } of tx.find("releases", "stack", stack)) tx.delete("releases", ID)
}

export const isSameSpec = (a: ServiceSpec, b: ServiceSpec): boolean =>
  a === b || JSON.stringify(a) === JSON.stringify(b) || diffSpecs(a, b, (id) => id).length === 0

export const unscaled = (spec: ServiceSpec): ServiceSpec => ({ ...spec, Mode: {} })

export const isSameButForScale = (a: ServiceSpec, b: ServiceSpec): boolean =>
  a === b || isSameSpec(unscaled(a), unscaled(b))

/** Whether two specs differ at most in what replaces no task, such as labels and replicas. */
export const haveSameTasks = (a: ServiceSpec, b: ServiceSpec): boolean =>
  isEqualSpec(a, b) || !diffSpecs(a, b, (id) => id).some(({ restarts }) => restarts)

/** Names of the services that differ between two states of a stack, or that only one of them has. */
export function* differingServices(
  before: ReadonlyArray<ServiceSpec>,
  after: ReadonlyArray<ServiceSpec>,
): Work<ReadonlyArray<string>> {
  const unmatched = new Map(before.map((spec) => [spec.Name, spec]))
  const names: Array<string> = []
  for (const spec of after) {
    yield specWork
    const other = unmatched.get(spec.Name)
    unmatched.delete(spec.Name)
    if (other === undefined || !isSameSpec(other, spec)) names.push(spec.Name)
  }
  return [...names, ...unmatched.keys()].sort()
}
