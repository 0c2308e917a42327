import * as Result from "effect/Result"
import type { Labels } from "../../core/model/common.ts"
import type { Mount } from "../../core/model/container-spec.ts"
import { modeOf, replicasOf } from "../../core/model/defaults.ts"
import { dependenciesOf } from "../../core/model/labels/values/dependencies.ts"
import { labelledPolicy } from "../../core/model/labels/volume-labels.ts"
import { useOf } from "../../core/model/mounts.ts"
import type { Service, ServiceSpec } from "../../core/model/service.ts"
import { stateRank, type Task } from "../../core/model/task.ts"
import type { TaskSpec } from "../../core/model/task-spec.ts"
import type { VolumePolicy } from "../../core/model/volume.ts"
import { type Reader, specRecordOf } from "../../core/store/reader.ts"
import { expand } from "../../core/task-template.ts"
import { keepsVolumes, keptMounts, mayKeepVolumes, mountsVolume } from "./project-files/mounts.ts"

/** A mount of a volume that can have a home: it is plain and local, and named by the spec or by a record. */
export interface Claim {
  /** The volume's name, with templates expanded. */
  readonly name: string
  readonly mount: Mount
  readonly isWritable: boolean
  /** The task's slot, if the volume's name depends on it. */
  readonly slot: number | undefined
  /** The policy in the service's labels. */
  readonly label: VolumePolicy | undefined
  /**
   * Whether several replicas mount this name, or a global service does. Such a claim does not give the volume a home.
   */
  readonly isShared: boolean
}

/** A service that need not exist in a cluster. */
type Owner = { readonly ID?: string; readonly Spec: ServiceSpec }

/** One version of a service's tasks. Templates see the labels that the service had then. */
interface Version {
  readonly Spec: TaskSpec
  readonly ServiceLabels?: Labels | undefined
}

function isNamed(mount: Mount): boolean {
  const { kind } = useOf(mount)
  return kind === "named" || kind === "anchor"
}

export const hasPlainVolume = (spec: TaskSpec | undefined): boolean =>
  spec?.ContainerSpec?.Mounts?.some(isNamed) ?? false

/** The claims of a service's task in this slot that are not shared, from its spec alone. */
export const claimsOfSpec = (spec: ServiceSpec, slot = 1): ReadonlyArray<Claim> =>
  claimsOf({ Spec: spec }, { Spec: spec.TaskTemplate, ServiceLabels: spec.Labels }, slot).filter(
    ({ isShared }) => !isShared,
  )

/** The claims that bind a service's tasks to the homes of their volumes, by its labels or the cluster's default. */
export const boundClaims = (spec: ServiceSpec, fallback: VolumePolicy = "per-node", slot = 1): ReadonlyArray<Claim> =>
  claimsOfSpec(spec, slot).filter(({ label = fallback }) => label !== "per-node")

/** The claims of the next task in this slot. */
export function claimsOfService(reader: Reader, service: Service, slot: number): ReadonlyArray<Claim> {
  const { ID: ServiceID, SpecVersion, Spec } = service
  const kept = keptClaims(reader, service, Spec.TaskTemplate, slot)
  if (!hasPlainVolume(Spec.TaskTemplate)) return kept
  const ServiceLabels = specRecordOf(reader, { ServiceID, SpecVersion })?.ServiceLabels ?? Spec.Labels
  const known = nextVersions.get(service)
  const version = known && known.ServiceLabels === ServiceLabels ? known : { Spec: Spec.TaskTemplate, ServiceLabels }
  nextVersions.set(service, version)
  return [...namedClaims(service, version, { Slot: slot }), ...kept]
}

/**
 * A stable `Version` object for each service's next task, so that its claims are cached like those of existing tasks.
 * Every volume of the service asks for all of them.
 */
const nextVersions = new WeakMap<Service, Version>()

export function claimsOfTask(reader: Reader, task: Task): ReadonlyArray<Claim> {
  const version = specRecordOf(reader, task)
  const service = reader.get("services", task.ServiceID)
  if (version === undefined || service === undefined) return none
  const named = namedClaims(service, version, task)
  const kept = keptClaims(reader, service, version.Spec, task.Slot ?? 1)
  if (kept.length === 0) return named

  // Once the task has a container, only the recorded volumes that its node reports as mounted count.
  const hasContainer = stateRank(task.Status.State) >= stateRank("ready")
  return [...named, ...kept.filter(({ name }) => !hasContainer || mountsVolume(task, name))]
}

/** Whether a task has claims, or may get some when a volume is recorded. */
export function mayHaveClaims(reader: Reader, task: Task): boolean {
  if (hasPlainVolume(specRecordOf(reader, task)?.Spec)) return true
  const service = reader.get("services", task.ServiceID)
  return service !== undefined && mayKeepVolumes(reader, service)
}

/**
 * A task's claims on recorded volumes that its spec does not name: anonymous volumes and written project paths. These
 * claims are never shared, because all replicas run at the home of a written path.
 */
function keptClaims(reader: Reader, service: Service, spec: TaskSpec, slot: number): ReadonlyArray<Claim> {
  if (!mayKeepVolumes(reader, service)) return none
  return keptMounts(reader, service, spec, slot).map(({ record, mount }) => {
    const { kind, isWritable, policy, target } = useOf(mount, service.Spec)
    const label = keepsVolumes(reader, service) ? policy : labelledPolicy(service.Spec.Labels, target)
    const ownSlot = kind === "path" ? undefined : slot
    return { name: record.ID, mount, isWritable, slot: ownSlot, label, isShared: false }
  })
}

function namedClaims(service: Service, version: Version, task: Pick<Task, "Slot">): ReadonlyArray<Claim> {
  if (!hasPlainVolume(version.Spec)) return none
  let known = claimsByVersion.get(version)
  if (known?.spec !== service.Spec) {
    known = { spec: service.Spec, bySlot: new Map() }
    claimsByVersion.set(version, known)
  }
  const hasTemplate = version.Spec.ContainerSpec?.Mounts?.some(({ Source }) => Source?.includes("{{"))
  const slot = hasTemplate ? (task.Slot ?? 1) : 1
  const claims = known.bySlot.get(slot) ?? claimsOf(service, version, slot)
  known.bySlot.set(slot, claims)
  return claims
}

/**
 * A cache of claims, which several loops ask for whenever a task changes. `spec` is the service's spec from which they
 * were computed.
 */
const claimsByVersion = new WeakMap<
  Version,
  { readonly spec: ServiceSpec; readonly bySlot: Map<number, ReadonlyArray<Claim>> }
>()

const none: ReadonlyArray<Claim> = []

function claimsOf(owner: Owner, version: Version, slot: number): ReadonlyArray<Claim> {
  const mode = modeOf(owner.Spec)
  return (version.Spec.ContainerSpec?.Mounts ?? []).filter(isNamed).flatMap((mount): ReadonlyArray<Claim> => {
    const source = mount.Source ?? ""
    const nameIn = (inSlot: number, place = "a") => expandName(source, owner, version, inSlot, place)
    const kind = source.includes("{{") ? templateKind(mount, nameIn) : "fixed"
    // Only a replicated service can have a volume for each replica, because only its slots are stable. All tasks of a
    // job run at one home.
    const name = kind === "fixed" || (kind === "per slot" && mode === "replicated") ? nameIn(slot) : undefined
    const isShared = mode === "replicated" ? kind === "fixed" && replicasOf(owner.Spec) > 1 : mode !== "replicated-job"
    // An invalid name gives no claim. The engine will refuse it, and report why.
    if (name === undefined || !/^[a-zA-Z0-9][a-zA-Z0-9_.-]{1,254}$/.test(name)) return none
    const { isWritable, policy: label } = useOf(mount, owner.Spec)
    return [{ name, mount, isWritable, slot: kind === "per slot" ? slot : undefined, label, isShared }]
  })
}

type TemplateKind = "fixed" | "per slot" | "per task or node"

const kinds = new WeakMap<Mount, TemplateKind>()

/** What a volume's name depends on. It is found by expanding the template, which may use any function and any field. */
function templateKind(mount: Mount, nameIn: (slot: number, place?: string) => string | undefined): TemplateKind {
  const known = kinds.get(mount)
  if (known) return known
  const names = new Set([1, 2, 3].map((slot) => nameIn(slot)))
  const bySlot = names.size === 3 ? "per slot" : "per task or node"
  const kind = nameIn(1) !== nameIn(1, "b") ? "per task or node" : names.size === 1 ? "fixed" : bySlot
  kinds.set(mount, kind)
  return kind
}

/**
 * Expands the template in a volume's name. `place` fills in every field that differs between two tasks of one slot,
 * such as the node and the task's ID.
 */
function expandName(source: string, owner: Owner, version: Version, slot: number, place: string): string | undefined {
  const { Name } = owner.Spec
  const expanded = expand(source, {
    Service: { ID: owner.ID ?? Name, Name, Labels: version.ServiceLabels ?? {} },
    Node: { ID: place, Hostname: place, Platform: { Architecture: place, OS: place } },
    Task: { ID: place, Name: `${Name}.${slot}.${place}`, Slot: String(slot) },
  })
  return Result.getOrUndefined(expanded)
}

/**
 * The order in which a stack's services are created. Those with reservations and volumes come first, so that no other
 * takes the capacity beside their data. Services with dependencies keep their place.
 */
export function creationOrder(services: ReadonlyArray<ServiceSpec>): ReadonlyArray<ServiceSpec> {
  const isEarly = (spec: ServiceSpec): boolean =>
    spec.TaskTemplate.Resources?.Reservations !== undefined &&
    claimsOfSpec(spec).length > 0 &&
    dependenciesOf(spec).length === 0
  return [...services.filter(isEarly), ...services.filter((spec) => !isEarly(spec))]
}
