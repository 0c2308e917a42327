import { dependsOnCheckError, isCheck } from "../../../core/model/check.ts"
import { type External, externalsOf } from "../../../core/model/externals.ts"
import { pauseOf } from "../../../core/model/job-runs.ts"
import { isOfProject } from "../../../core/model/labels/project-labels.ts"
import { dependenciesOf } from "../../../core/model/labels/values/dependencies.ts"
import { isRetired, triggersOf } from "../../../core/model/labels/values/triggers.ts"
import { shareLabel } from "../../../core/model/labels/volume-labels.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { descope, stackNameOf } from "../../../core/model/stack.ts"
import { shellWord } from "../../../core/shell-word.ts"
import { type Policy, policies } from "../../../core/store/policy.ts"
import type { Work } from "../../../core/work.ts"
import type { DataConflict } from "../../../scheduler/data/finding.ts"
import { dataFindings } from "../../../scheduler/data/findings.ts"
import { secondServers } from "../../../scheduler/data/second-servers.ts"
import { secondWriters } from "../../../scheduler/data/sharing.ts"
import { creationOrder, hasPlainVolume } from "../../../scheduler/volumes/claims.ts"
import { changesStack, type PlanOptions, type StackPlan, type WantedStack } from "../../protocol/release.ts"
import { planFiles } from "./plan-files.ts"
import { planNetworks } from "./plan-networks.ts"
import { planServices, portRefusals, retirement } from "./plan-services.ts"
import type { ClusterState, PresentService } from "./state.ts"
import type { Remarks, Step } from "./steps.ts"

/**
 * What a deploy changes: the steps from the cluster's state to the wanted stack, in docker's order, and what they do to
 * data. Deploys, rollbacks and their previews all ask this function, whatever the cluster. It has no effects.
 */
export function* planStack(wanted: WantedStack, state: ClusterState, options: PlanOptions): Work<StackPlan<Step>> {
  const remarks: Remarks = { Unapplied: [], Warnings: [], Refusals: [] }
  const names = new Set([...wanted.Services.map(({ Name }) => Name), ...(wanted.Skipped ?? [])])
  const leftOver = state.services
    .filter(({ Spec }) => stackNameOf(Spec) === wanted.Name && !names.has(Spec.Name))
    .sort((a, b) => (a.Spec.Name < b.Spec.Name ? -1 : 1))
  const pruned = new Set(options.prune ? leftOver : [])
  const retired = options.prune ? [] : leftOver.filter(({ Spec }) => hasLeftFiles(wanted, Spec))
  for (const service of options.prune ? [] : leftOver)
    remarks.Warnings.push(
      `${describeLeftOver(wanted.Name, service, retired.includes(service))}; use --prune to remove it`,
    )
  const staying = state.services.filter((service) => !pruned.has(service))
  const own = staying.map(({ Spec }) => Spec).filter((spec) => stackNameOf(spec) === wanted.Name)
  const Findings = [
    ...checkWriters(wanted, staying, remarks, state.policy),
    ...dataFindings(wanted.Services, own, state.data),
  ]

  checkServers(wanted, staying, remarks, state)
  refuseWaitsForChecks(wanted, own, remarks)

  const networks = planNetworks(wanted, state, remarks)
  const files = yield* planFiles(wanted, state, options, remarks)
  const ordered = { ...wanted, Services: creationOrder(files.services) }
  const services = yield* planServices(ordered, state, { ...options, ids: files.ids }, remarks)
  listMissingExternals(wanted, state, remarks)
  remarks.Refusals.push(...(yield* portRefusals(services, staying, state.isAtomic)))

  const removals = [...pruned].map(({ ID, Spec }): Step => ({ Action: "remove", Kind: "service", Name: Spec.Name, ID }))
  const retirements = retired.filter(({ Spec }) => !isRetired(Spec)).map(retirement)
  const Steps = [...removals, ...networks, ...files.steps, ...services, ...retirements]
  // Old versions wait for a deploy that changes something else, so that a repeated deploy stays empty.
  return { Steps: Steps.some(changesStack) ? [...Steps, ...files.obsolete] : Steps, ...remarks, Findings }
}

/**
 * Adds every external object that is missing, with its command, to Docker's refusals. Docker's own refusals name only
 * the first missing object of a service.
 */
function listMissingExternals(wanted: WantedStack, state: ClusterState, remarks: Remarks): void {
  const { Services: services, ExternalNetworks: externalNetworks, Secrets: secrets, Configs: configs } = wanted
  const exists = ({ kind, name }: External): boolean =>
    kind === "network"
      ? state.networks.some(({ Name, Id }) => Name === name || Id === name)
      : state.files[kind].some(({ Spec }) => Spec.Name === name)
  const missing = externalsOf({ services, externalNetworks, secrets, configs }).filter((external) => !exists(external))
  // The refusal of each network has its command already.
  if (missing.every(({ kind }) => kind === "network")) return

  const commands = missing.map(({ kind, name }) =>
    kind === "network"
      ? `drydock network create --driver overlay ${shellWord(name)}`
      : `drydock ${kind} create ${shellWord(name)} FILE`,
  )
  const lines = ["Create what is missing, and deploy again:", ...commands.map((command) => `  ${command}`)]
  remarks.Refusals.push({ Message: lines.join("\n") })
}

/** Refuses to run a renamed service beside its former self, and warns of other second writers of a volume. */
function checkWriters(
  { Name, Services, Skipped }: WantedStack,
  staying: ReadonlyArray<PresentService>,
  remarks: Remarks,
  policy: Policy = policies.drydock,
): ReadonlyArray<DataConflict> {
  if (!Services.some(({ TaskTemplate }) => hasPlainVolume(TaskTemplate))) return []
  const specs = staying.map(({ Spec }) => Spec).filter((spec) => !Skipped?.includes(spec.Name))
  const own = specs.filter((spec) => stackNameOf(spec) === Name).map((spec) => spec.Name)
  const writers = secondWriters(Services, specs)

  const renamed = writers.filter(({ isRenamed, services: [, earlier] }) => isRenamed && own.includes(earlier))
  if (renamed.length > 0 && policy.knowsVolumes) {
    const advice = `If you have renamed the service, remove the old one first, as --prune does. If both should run, keep both in the file, or give one the label ${shareLabel}=true`
    remarks.Refusals.push({
      Message: `${renamed.map(({ message }) => message).join("; ")}. Nothing was changed. ${advice}`,
    })
  } else remarks.Warnings.push(...writers.map(({ message }) => `Warning: ${message}`))

  return writers.map(({ services, volume, message }) => ({
    Kind: "second writer",
    Services: services,
    Volume: volume,
    Message: message,
  }))
}

/** Refuses to add a second server on a database's directory. */
function checkServers(
  { Services }: WantedStack,
  staying: ReadonlyArray<PresentService>,
  remarks: Remarks,
  { disks, policy = policies.drydock }: ClusterState,
): void {
  // Nothing is added after an earlier refusal, because that of a renamed service would say the same.
  if (disks === undefined || !policy.knowsVolumes || remarks.Refusals.length > 0) return
  const present = staying.map(({ Spec }) => Spec)
  for (const { services, data, canShare } of secondServers(Services, present, disks)) {
    const [added, other] = services
    const fact = `${added} and ${other} would both run a database on ${data}`
    const removal = Services.some(({ Name }) => Name === other)
      ? ""
      : ` If ${added} replaces ${other}, remove that first, as --prune does within a project.`
    const advice = `Give each its own folder or volume.${removal} If both may write, give one the label ${shareLabel}=true`
    if (canShare) remarks.Warnings.push(`Warning: ${fact}, so each replaces the files that the other has saved`)
    else remarks.Refusals.push({ Message: `${fact}, which destroys the data. Nothing was changed. ${advice}` })
  }
}

/**
 * Refuses a service that depends on a check, because each would wait for the other. The files cannot show that if only
 * one of the two is deployed now.
 */
function refuseWaitsForChecks({ Services }: WantedStack, staying: ReadonlyArray<ServiceSpec>, remarks: Remarks): void {
  const specs = new Map([...staying, ...Services].map((spec) => [spec.Name, spec]))
  const checks = new Set([...specs.values()].filter(isCheck).map(({ Name }) => Name))
  for (const spec of checks.size > 0 ? specs.values() : [])
    for (const { Service } of dependenciesOf(spec))
      if (checks.has(Service)) remarks.Refusals.push({ Message: dependsOnCheckError(spec.Name, Service) })
}

/** Whether a job with triggers or a check is gone from the files. Only a project's client knows its inactive profiles. */
const hasLeftFiles = ({ Retired = [] }: WantedStack, spec: ServiceSpec): boolean =>
  Retired.includes(spec.Name) || (isCheck(spec) && !isOfProject(spec.Labels))

function describeLeftOver(stack: string, { Spec }: PresentService, isRetiring: boolean): string {
  const fact = `${descope(stack, Spec.Name)} is not in the files`
  if (isRetiring) return isCheck(Spec) ? `check ${fact}, so it is stopped` : `job ${fact}, so it is paused`
  return triggersOf(Spec).Cron && !pauseOf({ Spec }) ? `job ${fact}, but keeps its schedule` : `service ${fact}`
}
