import * as Result from "effect/Result"
import { type ApiError, rpcError } from "../../../core/errors.ts"
import { taggedImage } from "../../../core/image-name.ts"
import { isCheck } from "../../../core/model/check.ts"
import { isJobMode, modeOf } from "../../../core/model/defaults.ts"
import { rollbackLabelError, volumeLabelError } from "../../../core/model/labels/label-errors.ts"
import { labelWarnings } from "../../../core/model/labels/label-warnings.ts"
import { isRunOnce } from "../../../core/model/labels/values/dependencies.ts"
import { hasTriggers, retiredLabel } from "../../../core/model/labels/values/triggers.ts"
import { stoppedLabel } from "../../../core/model/lifecycle.ts"
import { namedVolumesOf } from "../../../core/model/mounts.ts"
import { type ReferenceIds, serviceWithIds } from "../../../core/model/reference-ids.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { imageLabel, stackNameOf } from "../../../core/model/stack.ts"
import { shellWord } from "../../../core/shell-word.ts"
import type { Work } from "../../../core/work.ts"
import { portCode, portConflictAmong, portConflictMessage } from "../../../scheduler/allocator/ports.ts"
import { mayOverlap } from "../../../scheduler/orchestrator/starts.ts"
import { diffSpecs } from "../../../scheduler/spec-diff.ts"
import { isEqualSpec } from "../../../scheduler/spec-equality.ts"
import { changesStack, type PlanOptions, type Refusal, type WantedStack } from "../../protocol/release.ts"
import { normalizeSpec } from "../controlapi/service-spec.ts"
import { conversionError, modeChange, serviceNameTaken, serviceSpecError } from "../controlapi/validate-service.ts"
import type { ClusterState, PresentService } from "./state.ts"
import { type Remarks, refusalOf, type ServiceStep } from "./steps.ts"

/** One step for each wanted service. A service whose references cannot be resolved gets only a refusal. */
export function* planServices(
  wanted: WantedStack,
  state: ClusterState,
  { keepImages, rerunJobs, skipChecks, ids }: PlanOptions & { readonly ids: ReferenceIds },
  remarks: Remarks,
): Work<ReadonlyArray<ServiceStep>> {
  const byName = new Map(state.services.map((service) => [service.Spec.Name, service]))
  const networks = new Map(state.networks.map(({ Id, Name }) => [Id, Name]))
  const steps: Array<ServiceStep> = []

  for (const asked of wanted.Services) {
    yield specWork
    const { Name } = asked
    const named = byName.get(Name)
    const present = named && stackNameOf(named.Spec) === wanted.Name ? named : undefined
    const isRefused = volumeLabelError(asked, present?.Spec) ?? rollbackLabelError(asked, present?.Spec)
    if (!isRefused) remarks.Warnings.push(...labelWarnings(asked).map((text) => `Warning: service ${Name}: ${text}`))
    const imaged = present && keepImages ? withKeptImage(asked, present.Spec, remarks) : asked
    const isForced = present && state.failedScripts?.has(present.ID)
    const Spec = present ? withForcedUpdates(imaged, present.Spec, isForced ? 1 : 0) : asked
    const resolved = serviceWithIds(Spec, wanted.Name, ids)
    if (Result.isFailure(resolved)) {
      remarks.Refusals.push({ Message: resolved.failure.message })
      continue
    }
    const stored = normalizeSpec(resolved.success, Name)
    const runsInDeploys = isJobMode(modeOf(Spec)) && !hasTriggers(Spec)
    let step: ServiceStep = { Action: "create", Kind: "service", Name, Spec }
    if (present) {
      const Changes = diffSpecs(present.Spec, stored, (id) => networks.get(id) ?? id)
      if (Changes.length > 0) remarks.Unapplied.push(...keptVolumeOptions(present.Spec, Spec))
      const runsAgain = rerunJobs && runsInDeploys && !(skipChecks && isCheck(Spec))
      const unchanged = state.stuck.has(present.ID) || runsAgain ? "retry" : "keep"
      const changed = changesRole(present.Spec, Spec) ? "replace" : "update"
      step = { ...step, Action: Changes.length > 0 || isForced ? changed : unchanged, ID: present.ID, Changes }
    }
    const error = changesStack(step) ? stepError(step, stored, named) : undefined
    if (error) remarks.Refusals.push(refusalOf(step, error))
    const getsNewTasks = !isEqualSpec(present?.Spec.TaskTemplate, stored.TaskTemplate) && changesStack(step)
    if (
      getsNewTasks &&
      state.policy?.waitsForGracePeriod === false &&
      [present?.Spec ?? stored, stored].some((old) => mayOverlap(old, stored))
    )
      remarks.Warnings.push(
        `Warning: service ${Name}: two copies of a replica can run at once. An update waits one minute for the old task, and its stop_grace_period is longer`,
      )
    const isSkipped = step.Action === "keep" && (state.policy?.skipsUnchangedServices ?? true)
    if (isSkipped && runsInDeploys && !isRunOnce(Spec) && !isCheck(Spec))
      remarks.Warnings.push(
        `job ${Name} is unchanged. To run it again: --rerun-jobs, or drydock service update --force ${shellWord(Name)}`,
      )
    steps.push(step)
  }
  return steps
}

/** The step that pauses a job's schedule, or stops a check, because it is no longer in the file. */
export function retirement({ ID, Spec: present }: PresentService): ServiceStep {
  const stopped = isCheck(present) && { [stoppedLabel]: "true" }
  const Spec = { ...present, Labels: { ...present.Labels, [retiredLabel]: "true", ...stopped } }
  return { Action: "update", Kind: "service", Name: Spec.Name, ID, Spec, Changes: diffSpecs(present, Spec, (id) => id) }
}

/** The work of checking and comparing a spec, in the units of WorkMeter. */
export const specWork = 50

/**
 * Whether a service gains or loses its triggers, or changes its mode to become a job or stop being one, so that it has
 * to be replaced. It becomes a job when others begin to wait for it to complete, or when it becomes a script check.
 */
const changesRole = (present: ServiceSpec, wanted: ServiceSpec): boolean =>
  hasTriggers(present) !== hasTriggers(wanted) ||
  (modeOf(present) !== modeOf(wanted) && [present, wanted].some((spec) => isRunOnce(spec) || isCheck(spec)))

/**
 * Notes about changed volume options that take no effect. An engine reads the driver and options of a volume only when
 * it creates it.
 */
function keptVolumeOptions(present: ServiceSpec, wanted: ServiceSpec): ReadonlyArray<string> {
  return namedVolumesOf(wanted).flatMap(({ Source, VolumeOptions }) => {
    const before = namedVolumesOf(present).find((mount) => mount.Source === Source)
    if (!before || isEqualSpec(before.VolumeOptions?.DriverConfig, VolumeOptions?.DriverConfig)) return []
    return `volume ${Source} keeps its driver and options on nodes that have it. Under a new name it gets the new ones`
  })
}

/** The error that a manager would return for a step, whether it is Docker's or Drydock's. */
function stepError(step: ServiceStep, stored: ServiceSpec, named: PresentService | undefined): ApiError | undefined {
  const invalid = conversionError(step.Spec) ?? serviceSpecError(stored)
  if (invalid || named === undefined) return invalid
  if (step.Action === "create") return serviceNameTaken(step.Name)
  return step.Action === "update" && modeOf(named.Spec) !== modeOf(stored) ? modeChange : undefined
}

/** Keeps the present `ForceUpdate` count, or raises it by `more`, which restarts the tasks. A stack has no --force. */
export const withForcedUpdates = (wanted: ServiceSpec, { TaskTemplate }: ServiceSpec, more = 0): ServiceSpec => ({
  ...wanted,
  TaskTemplate: { ...wanted.TaskTemplate, ForceUpdate: (TaskTemplate.ForceUpdate ?? 0) + more },
})

const withoutDigest = (image: string): string => taggedImage(image.replace(/@.*$/, ""))

/**
 * Keeps a service's image while the file names the same one. As in docker, this also keeps an image that was set with
 * `service update`.
 */
function withKeptImage(wanted: ServiceSpec, present: ServiceSpec, remarks: Remarks): ServiceSpec {
  const { ContainerSpec, Placement } = wanted.TaskTemplate
  const Image = present.TaskTemplate.ContainerSpec?.Image
  const named = wanted.Labels?.[imageLabel]
  if (Image === undefined || named === undefined || named !== present.Labels?.[imageLabel]) return wanted
  if (withoutDigest(Image) !== withoutDigest(ContainerSpec?.Image ?? "")) {
    const difference = `service ${wanted.Name} has the image ${Image}, and the file says ${named}`
    remarks.Unapplied.push(
      `${difference}. Only 'drydock stack deploy --resolve-image always', the default, changes that`,
    )
  }
  const Platforms = present.TaskTemplate.Placement?.Platforms
  const placed = Platforms && { Placement: { ...Placement, Platforms } }
  return { ...wanted, TaskTemplate: { ...wanted.TaskTemplate, ContainerSpec: { ...ContainerSpec, Image }, ...placed } }
}

/**
 * The refusals for conflicting ports. In an atomic deploy only the ports at its end count, so services can hand ports
 * to each other.
 */
export function* portRefusals(
  steps: ReadonlyArray<ServiceStep>,
  staying: ReadonlyArray<PresentService>,
  isAtomic: boolean,
): Work<ReadonlyArray<Refusal>> {
  const changing = steps.filter(changesStack)
  const publishers = staying.filter(({ Spec, Endpoint }) => Spec.EndpointSpec?.Ports ?? Endpoint?.Ports)
  const holders = new Map(publishers.map((service) => [service.Spec.Name, service]))
  const giveUpPorts = ({ Name }: ServiceStep): void => {
    const holder = holders.get(Name)
    if (holder) holders.set(Name, withOnlyDynamicPorts(holder))
  }
  if (isAtomic) changing.forEach(giveUpPorts)
  const refusals: Array<Refusal> = []
  for (const step of changing) {
    giveUpPorts(step)
    if (!step.Spec.EndpointSpec?.Ports?.length) continue
    yield holders.size
    const own = holders.get(step.Name)
    holders.delete(step.Name)
    const conflict = portConflictAmong(holders.values(), undefined, step.Spec.EndpointSpec)
    if (conflict) refusals.push(refusalOf(step, rpcError("InvalidArgument", portConflictMessage(conflict))))
    holders.set(step.Name, { ID: "in this deploy", ...own, Spec: step.Spec })
  }
  return refusals
}

function withOnlyDynamicPorts({ ID, Spec: { EndpointSpec, ...Spec }, Endpoint }: PresentService): PresentService {
  const named = new Set(EndpointSpec?.Ports?.map(portCode))
  return { ID, Spec, Endpoint: { Ports: (Endpoint?.Ports ?? []).filter((port) => !named.has(portCode(port))) } }
}
