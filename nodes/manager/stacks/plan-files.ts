import type { Labels } from "../../../core/model/common.ts"
import { type ReferenceIds, referencesOf } from "../../../core/model/reference-ids.ts"
import type { Secret } from "../../../core/model/secrets-and-configs.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { stackNameOf } from "../../../core/model/stack.ts"
import { createHash } from "../../../core/platform/crypto.ts"
import type { Work } from "../../../core/work.ts"
import { isEqualSpec } from "../../../scheduler/spec-equality.ts"
import {
  contentDigest,
  contentLabel,
  type FileKind,
  type PlanOptions,
  versionOfLabel,
  versionPrefix,
  type WantedFile,
  type WantedStack,
} from "../../protocol/release.ts"
import { fileError, onlyLabels } from "../controlapi/secrets-and-configs.ts"
import type { ClusterState } from "./state.ts"
import { type FileStep, type Remarks, refusalOf, type Step } from "./steps.ts"

export const rotateHint = "its content has changed; --rotate deploys it as a new version"

const emptyHint = "its variable or its file is empty"

const driverHint = "its driver or template_driver has changed; --rotate deploys it as a new version"

export const haveSameEntries = (a: Labels, b: Labels): boolean =>
  Object.keys({ ...a, ...b }).every((name) => a[name] === b[name])

export interface FilePlan {
  readonly steps: ReadonlyArray<Step>
  /** Removals of the versions that no service uses, and no rollback needs. */
  readonly obsolete: ReadonlyArray<Step>
  /** The wanted services, with the names of the versions that they are to use. */
  readonly services: ReadonlyArray<ServiceSpec>
  /** The IDs of secrets and configs. What the plan creates has its name in place of an ID. */
  readonly ids: ReferenceIds
}

export function* planFiles(
  wanted: WantedStack,
  state: ClusterState,
  { rotate = false }: PlanOptions,
  remarks: Remarks,
): Work<FilePlan> {
  const steps: Array<Step> = []
  const replaced: Array<Step & { readonly ID: string }> = []
  const names = new Map<string, string>()
  const ids = new Map<string, string>()
  for (const Kind of ["secret", "config"] as const) {
    for (const { ID, Spec } of state.files[Kind]) ids.set(`${Kind} ${Spec.Name}`, ID)
    for (const file of Kind === "secret" ? wanted.Secrets : wanted.Configs) {
      yield
      const isOwn = ({ Spec }: Secret): boolean => stackNameOf(Spec) === wanted.Name
      const versions = state.files[Kind].filter(
        (version) =>
          version.Spec.Name === file.Name || (isOwn(version) && version.Spec.Labels?.[versionOfLabel] === file.Name),
      )
      const next = rotate && hasContent(file) ? () => asVersion(Kind, file, versions, state) : undefined
      const step = planFile(Kind, file, versions, next, remarks)
      // Two keys of a compose file may give their objects the same name.
      if (names.has(`${Kind} ${file.Name}`) && steps.some((other) => isEqualSpec(other, step))) continue
      steps.push(step)
      names.set(`${Kind} ${file.Name}`, step.Name)
      if (step.Action === "create") ids.set(`${Kind} ${step.Name}`, step.Name)
      for (const { ID, Spec } of rotate ? versions.filter(isOwn) : [])
        if (Spec.Name !== step.Name) replaced.push({ Action: "remove", Kind, Name: Spec.Name, ID })
    }
  }
  const needed = replaced.length === 0 ? new Set() : neededIds(state)
  return {
    steps: [...steps, ...hashRemovals(wanted.Name, state, steps)],
    obsolete: replaced.filter(({ ID }) => !needed.has(ID)),
    services: wanted.Services.map((spec) => withVersions(spec, names)),
    ids: { secret: (name) => ids.get(`secret ${name}`), config: (name) => ids.get(`config ${name}`) },
  }
}

const hasContent = ({ Data, Digest }: WantedFile): boolean => Data !== undefined || Digest !== undefined

/**
 * Whether an existing object has a file's content. Undefined if that is unknown: a client sees no secret's data, and at
 * most its label.
 */
function hasSameContent({ Spec }: Secret, file: WantedFile): boolean | undefined {
  if (Spec.Data !== undefined) return file.Digest ? contentDigest(Spec) === file.Digest : Spec.Data === file.Data
  const digest = Spec.Labels?.[contentLabel]
  return digest === undefined ? undefined : digest === contentDigest(file)
}

/** Whether an existing object has a file's drivers, which are as immutable as its content. */
const hasSameDrivers = ({ Spec }: Secret, file: WantedFile): boolean =>
  isEqualSpec([Spec.Driver, Spec.Templating], [file.Driver, file.Templating])

function planFile(
  Kind: FileKind,
  file: WantedFile,
  versions: ReadonlyArray<Secret>,
  nextVersion: (() => WantedFile) | undefined,
  remarks: Remarks,
): FileStep {
  // Earlier releases could create a second version with the same content. Services use the newer one.
  const newestFirst = versions.toSorted((a, b) => Date.parse(b.CreatedAt) - Date.parse(a.CreatedAt))
  const same = newestFirst.find((version) => hasSameContent(version, file) && hasSameDrivers(version, file))
  const present = same ?? (nextVersion ? undefined : versions.find(({ Spec }) => Spec.Name === file.Name))
  if (present === undefined) {
    const Spec = nextVersion?.() ?? file
    const step = { Action: "create", Kind, Name: Spec.Name, Spec } as const
    const error = Spec.Driver || Spec.Digest ? undefined : fileError(`${Kind}s`, Spec)
    if (error) remarks.Refusals.push(refusalOf(step, error, Spec.Data ? undefined : emptyHint))
    return step
  }
  const { Name, Labels: has = {} } = present.Spec
  const marks = Object.entries(has).filter(
    ([name]) => name === versionOfLabel || (name === contentLabel && Kind === "config"),
  )
  const Labels = { ...file.Labels, ...Object.fromEntries(marks) }
  const Action = haveSameEntries(has, Labels) ? "keep" : "update"
  const step = { Action, Kind, Name, ID: present.ID, Spec: { ...file, Name, Labels } } as const
  const isChanged = same === undefined && hasSameContent(present, file) === false
  const emptiness = isChanged && !hasContent(file) ? fileError(`${Kind}s`, file) : undefined
  if (emptiness) remarks.Refusals.push(refusalOf(step, emptiness, emptyHint))
  else if (isChanged) remarks.Refusals.push(refusalOf(step, onlyLabels, rotateHint))
  else if (!hasSameDrivers(present, file)) remarks.Refusals.push(refusalOf(step, onlyLabels, driverHint))
  if (Kind === "secret" && Name.endsWith(`.${contentDigest(file).slice(0, 12)}`))
    remarks.Warnings.push(`Warning: secret ${file.Name} has a hash of its value in its name. Change the value`)
  return step
}

function asVersion(kind: FileKind, file: WantedFile, versions: ReadonlyArray<Secret>, state: ClusterState): WantedFile {
  const content = kind === "config" ? contentDigest(file) : undefined
  const Labels = { ...file.Labels, ...(content && { [contentLabel]: content }), [versionOfLabel]: file.Name }
  if (versions.length === 0) return { ...file, Labels }

  // A secret is named after its predecessors, so that a preview and its deploy agree, and no name is used twice.
  const earlier = [...versions.map(({ ID }) => ID), ...state.released.flatMap(referencesOf).map(({ id }) => id)]
  const prefix = versionPrefix(file.Name)
  const hash = (text: string): string => createHash("sha256").update(`${file.Name} ${text}`).digest("hex")
  const nameWith = (suffix: string): string => `${prefix}.${suffix.slice(0, 12)}`
  const usual = nameWith(content && prefix === file.Name ? content : hash(`${content ?? earlier.sort()}`))
  // A config's name is taken if only its template_driver has changed.
  const isTaken = versions.some(({ Spec }) => Spec.Name === usual)
  return { ...file, Name: isTaken ? nameWith(hash(`${content} ${earlier.sort()}`)) : usual, Labels }
}

/** The steps that remove the hash labels which release 0.5.0 put on secrets, where no other step touches the secret. */
const hashRemovals = (stack: string, { files }: ClusterState, planned: ReadonlyArray<Step>): ReadonlyArray<Step> =>
  files.secret.flatMap(({ ID, Spec: { Data: _, ...spec } }): ReadonlyArray<Step> => {
    const { [contentLabel]: hash, ...Labels } = spec.Labels ?? {}
    if (!hash || stackNameOf(spec) !== stack || planned.some((step) => "ID" in step && step.ID === ID)) return []
    return [{ Action: "update", Kind: "secret", Name: spec.Name, ID, Spec: { ...spec, Labels } }]
  })

function neededIds({ services, released }: ClusterState): ReadonlySet<string> {
  const specs = [...released, ...services.flatMap(({ Spec, PreviousSpec }) => [Spec, PreviousSpec ?? Spec])]
  return new Set(specs.flatMap(referencesOf).map(({ id }) => id))
}

function withVersions(spec: ServiceSpec, names: ReadonlyMap<string, string>): ServiceSpec {
  const container = spec.TaskTemplate.ContainerSpec
  if (container === undefined) return spec
  const version = (kind: FileKind, name: string): string => names.get(`${kind} ${name}`) ?? name
  const Secrets = container.Secrets?.map((one) => ({ ...one, SecretName: version("secret", one.SecretName) }))
  const Configs = container.Configs?.map((one) => ({ ...one, ConfigName: version("config", one.ConfigName) }))
  const ContainerSpec = { ...container, ...(Secrets && { Secrets }), ...(Configs && { Configs }) }
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec } }
}
