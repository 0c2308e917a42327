import type { BuiltDeployment } from "../../client/deploy/deployment.ts"
import { filesLabel } from "../../core/model/data/project-files.ts"
import { sourcesLabel } from "../../core/model/in-place.ts"
import { copiedLabel } from "../../core/model/labels/own-labels.ts"
import { imageNameLabel } from "../../core/model/labels/project-labels.ts"
import { runOnceLabel } from "../../core/model/labels/values/dependencies.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { descope, imageLabel, scope } from "../../core/model/stack.ts"
import type { Deployed, ShownStep } from "../../nodes/protocol/release.ts"
import type { Change } from "../../scheduler/spec-diff.ts"
import { isEqualSpec } from "../../scheduler/spec-equality.ts"

/** Decides which advice is new. What earlier deploys have said is inferred from what they have left in the cluster. */
export interface News {
  readonly isComplete: boolean
  /** The values that `find` returns for the new specs, and not for the deployed ones. */
  among(find: (spec: ServiceSpec) => ReadonlyArray<string>): ReadonlyArray<string>
  /** The keys of the services that pass a test, and did not before. */
  where(test: (spec: ServiceSpec) => unknown): ReadonlyArray<string>
  /** Whether a service is created, or differs from the deployed one in this part of its spec. */
  changes(key: string, part: (spec: ServiceSpec) => unknown): boolean
  /** Whether a service is created, or changes in more than its code and variables. */
  isReconfigured(key: string): boolean
}

export function newsOf(
  { specs, deployed, namespace }: BuiltDeployment,
  { Steps }: Deployed,
  isComplete: boolean,
): News {
  const among: News["among"] = (find) => {
    const known = isComplete ? [] : deployed.flatMap(find)
    return specs.services.flatMap(find).filter((name) => !known.includes(name))
  }
  const stepOf = (key: string): ShownStep | undefined =>
    Steps.find(({ Kind, Name }) => Kind === "service" && Name === scope(namespace, key))
  const isNew = (key: string): boolean => isComplete || stepOf(key)?.Action === "create"

  return {
    isComplete,
    among,
    where: (test) => among((spec) => (test(spec) ? [descope(namespace, spec.Name)] : [])),
    changes: (key, part) => {
      const [before, after] = [deployed, specs.services].map((all) =>
        all.find(({ Name }) => Name === scope(namespace, key)),
      )
      if (isNew(key)) return true
      return before !== undefined && after !== undefined && !isEqualSpec(part(before), part(after))
    },
    isReconfigured: (key) => isNew(key) || !(stepOf(key)?.Changes ?? []).every(isRoutine),
  }
}

/**
 * Whether a change is one that most deploys make: the image, the project's files, a variable, and with them the run of
 * a job.
 */
function isRoutine({ path }: Change): boolean {
  const container = "TaskTemplate.ContainerSpec"
  if (path === `${container}.Image` || path.startsWith(`${container}.Env.`)) return true
  return [imageLabel, copiedLabel, imageNameLabel, filesLabel, runOnceLabel, sourcesLabel].some((label) =>
    path.endsWith(`Labels.${label}`),
  )
}
