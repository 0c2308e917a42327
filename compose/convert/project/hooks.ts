import * as Result from "effect/Result"
import { limits } from "../../../core/limits.ts"
import { hasKeepLabel } from "../../../core/model/data/kept-volumes.ts"
import { modeOf, replicasOf } from "../../../core/model/defaults.ts"
import { rollbackChoiceOf, rollbackLabel } from "../../../core/model/labels/rollback-label.ts"
import { dependenciesOf, dependsOnLabel } from "../../../core/model/labels/values/dependencies.ts"
import { type Hooks, hooksLabel, hooksOf, type InitStep } from "../../../core/model/labels/values/hooks.ts"
import { initStepSpec } from "../../../core/model/labels/values/init-step.ts"
import { needsOfHooks } from "../../../core/model/labels/values/needs.ts"
import { usesOf } from "../../../core/model/mounts.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { defined } from "../../decoder.ts"
import { createsHostPath } from "../../engine/mounts.ts"
import type { Hook } from "../../spec/types.ts"
import { imageLabel, namespaceLabel } from "../context.ts"
import { parseImage } from "../image.ts"
import { convertEnvironment } from "../values.ts"
import { withContainerLabels } from "./container-keys.ts"
import type { ServiceKeys } from "./service-keys.ts"
import { managersLack, type StackTarget } from "./target.ts"

/**
 * Adds the hooks that the agent runs for each task: `post_start`, `pre_stop`, and the steps of `pre_start` with
 * `per_replica`.
 */
export function withHooks(spec: ServiceSpec, keys: ServiceKeys): ServiceSpec {
  const { pre_start = [], post_start, pre_stop } = keys.service
  const present = hooksOf(keys.deployed?.TaskTemplate)
  const perReplica = pre_start.filter(({ per_replica }) => per_replica)
  const hooks = defined<Hooks>({
    PreStart: keptSteps(keys, "pre_start", perReplica, present.PreStart),
    PostStart: keptSteps(keys, "post_start", post_start, present.PostStart),
    PreStop: keptSteps(keys, "pre_stop", pre_stop, present.PreStop),
  })
  return withContainerLabels(spec, (labels) => hooksLabel.written(labels, hooks), Object.keys(hooks).length > 0)
}

/** Converts one key's hooks to steps. Returns undefined if there are none, or if no node can run them. */
function keptSteps(
  keys: ServiceKeys,
  key: string,
  hooks: ReadonlyArray<Hook> = [],
  present: ReadonlyArray<InitStep> = [],
): ReadonlyArray<InitStep> | undefined {
  if (hooks.length === 0 || !keys.keeps(key, { needs: needsOfHooks({}), isInEffect: present.length > 0 }))
    return undefined
  const steps = hooks.map((hook) => stepOf(hook, keys.service.image))
  const isInEffect = present.some(({ Privileged }) => Privileged)
  const mayBePrivileged =
    !steps.some(({ Privileged }) => Privileged) ||
    keys.keeps(`${key}.privileged`, { needs: needsOfHooks({ PreStart: steps }), isInEffect })
  return mayBePrivileged ? steps : steps.map(({ Privileged: _, ...step }) => step)
}

function stepOf({ image, command, user, privileged, working_dir, environment }: Hook, ownImage?: string): InitStep {
  // The service's own image is left out, because a deploy may still pin it to a digest.
  const other = image === ownImage ? undefined : image
  return defined<InitStep>({
    Image: other && (Result.getOrUndefined(parseImage(other))?.familiar ?? other),
    Cmd: command?.length ? command : undefined,
    User: user,
    Privileged: privileged || undefined,
    WorkingDir: working_dir,
    Env: environment?.size ? convertEnvironment(environment) : undefined,
  })
}

/**
 * Makes jobs of the `pre_start` steps that run once for the whole service. Each waits for the one before it, and the
 * service waits for the last. Returns the jobs, and then the service.
 */
export function withInitJobs(
  spec: ServiceSpec,
  keys: ServiceKeys,
  target: StackTarget | undefined,
): ReadonlyArray<ServiceSpec> {
  const all = keys.service.pre_start ?? []
  const once = all.filter(({ per_replica }) => !per_replica)
  // Steps with further keys have already been turned into services: see spec/step-services.ts.
  if (dependenciesOf(spec).some(({ Service }) => Service.startsWith(`${spec.Name}-pre-start-`)))
    noteOwnVolumes(spec, keys)
  if (once.length === 0 || (modeOf(spec) === "replicated" && replicasOf(spec) === 0)) return [spec]
  const nameOf = (index: number): string => `${spec.Name}-pre-start-${index + 1}`
  const isTooLong = nameOf(once.length - 1).length > limits.serviceNameLength
  const reason = isTooLong ? "the service's name is too long for its jobs" : managersLack(target, "depends-on")
  if (reason !== undefined) keys.drop("pre_start", reason)
  const steps = reason === undefined ? keptSteps(keys, "pre_start", once) : undefined
  if (steps === undefined) return [spec]
  if (all.slice(0, once.length).some(({ per_replica }) => per_replica))
    keys.note("runs its pre_start steps with per_replica after the others, not in the order of the file")
  noteOwnVolumes(spec, keys)
  const after = (index: number) =>
    index < 0 ? [] : [{ Service: nameOf(index), Condition: "service_completed_successfully" } as const]
  const jobs = steps.map((step, index) => {
    const job = initJob(spec, step, nameOf(index))
    return { ...job, Labels: dependsOnLabel.written(job.Labels, [...dependenciesOf(spec), ...after(index - 1)]) }
  })
  const Labels = dependsOnLabel.written(spec.Labels, [...dependenciesOf(spec), ...after(steps.length - 1)])
  return [...jobs, { ...spec, Labels }]
}

function noteOwnVolumes(spec: ServiceSpec, keys: ServiceKeys): void {
  const uses = usesOf(spec).filter(({ isWritable }) => isWritable)
  // `drydock deploy` gets no note here: it gives data a home by default, and has its own warning, which knows the
  // image's volumes too.
  const isOfDeploy = hasKeepLabel(spec.Labels)
  const anonymous = uses.flatMap(({ kind, target }) => (kind === "anonymous" ? target : []))
  if (!isOfDeploy && anonymous.length > 0)
    keys.note(`runs pre_start on an empty anonymous volume in ${anonymous.join(", ")}. Mount a named volume there`)

  // A volume with a home needs no note, because the job and the service both run there.
  const hasHomes = isOfDeploy && modeOf(spec) === "replicated"
  const hasOwnFiles = uses.some(({ mount, kind, isVolume, policy }) => {
    if (!mount.Source || kind === "system") return false
    const isAnchored = keys.service.volumes?.some((volume) => volume.target === mount.Target && createsHostPath(volume))
    return policy === "per-node" || !(isVolume ? policy || hasHomes : isAnchored && hasHomes)
  })
  if (hasOwnFiles && keys.candidates.all.length > 1)
    keys.note("runs pre_start on one node, and each node has its own volumes. To prepare them, set per_replica: true")
}

function initJob(spec: ServiceSpec, step: InitStep, Name: string): ServiceSpec {
  const { Labels = {}, TaskTemplate } = spec
  // A step has no labels of its own, so it inherits the service's rollback label.
  const choice = rollbackChoiceOf(spec)
  const template = initStepSpec(TaskTemplate, step)
  const stack = { [namespaceLabel]: Labels[namespaceLabel] ?? "" }
  const { Constraints } = TaskTemplate.Placement ?? {}
  return {
    Name,
    Labels: {
      [imageLabel]: step.Image ?? Labels[imageLabel] ?? "",
      ...stack,
      ...(choice && { [rollbackLabel]: choice }),
    },
    TaskTemplate: {
      ...template,
      ContainerSpec: { ...template.ContainerSpec, Labels: { ...template.ContainerSpec?.Labels, ...stack } },
      Resources: {},
      Placement: { ...(Constraints && { Constraints }) },
      ForceUpdate: 0,
    },
    Mode: { Replicated: {} },
    EndpointSpec: {},
  }
}
