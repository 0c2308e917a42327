import * as Result from "effect/Result"
import { type Answer, refuse } from "../../../core/errors.ts"
import type { Actor } from "../../../core/model/history.ts"
import { withInheritedLogin, withNewestLogin } from "../../../core/model/logins.ts"
import { serviceWithIds } from "../../../core/model/reference-ids.ts"
import { policyOf } from "../../../core/store/policy.ts"
import { ownCopyWarnings } from "../../../scheduler/data/own-copy-warnings.ts"
import type { ControlContext } from "../controlapi/context.ts"
import { createNetwork } from "../controlapi/networks.ts"
import { byName } from "../controlapi/resolve.ts"
import { createData, removeData, updateData } from "../controlapi/secrets-and-configs.ts"
import { createService, removeService, renewLogin, retryService, updateService } from "../controlapi/services.ts"
import type { FileStep, ServiceStep, Step } from "./steps.ts"

export interface ReleaseContext extends ControlContext {
  readonly stack: string
  readonly by: Actor | undefined
  readonly isPreview: boolean
}

type Warnings = ReadonlyArray<string>

/** Writes a step with the handlers of the Engine API, so that it is checked as a single request would be. */
export function takeStep(context: ReleaseContext, step: Step): Answer<Warnings> {
  if (step.Action === "remove") {
    const { Kind, ID } = step
    return Result.map(Kind === "service" ? removeService(context, ID) : removeData(context, `${Kind}s`, ID), () => [])
  }
  if (step.Kind === "network")
    return Result.map(createNetwork(context, step.Spec), ({ Warning }) => (Warning ? [`WARNING: ${Warning}`] : []))
  return step.Kind === "service" ? putService(context, step) : Result.map(putFile(context, step), () => [])
}

function putFile(context: ReleaseContext, step: FileStep): Answer<unknown> {
  if (step.Action === "keep") return Result.succeed(null)
  const table = `${step.Kind}s` as const
  const { Digest, ...spec } = step.Spec
  if (step.Action !== "create")
    return updateData(context, table, step.ID, context.tx.get(table, step.ID)?.Version.Index ?? 0, spec)
  // Large files are uploaded only after a preview has passed. Any content will do for that preview.
  return createData(context, table, Digest && context.isPreview ? { ...spec, Data: "AA==" } : spec)
}

function putService(context: ReleaseContext, step: ServiceStep): Answer<Warnings> {
  const { tx, by, stack } = context
  if (step.Action === "keep" || step.Action === "retry") {
    renewLogin(context, step.ID, step.Spec)
    if (step.Action === "retry") retryService(context, step.ID, by)
    const kept = policyOf(tx).knowsVolumes ? tx.get("services", step.ID) : undefined
    return Result.succeed(kept ? ownCopyWarnings(tx, kept) : [])
  }
  const resolved = serviceWithIds(step.Spec, stack, {
    secret: (name) => byName(tx, "secrets", name)[0]?.ID,
    config: (name) => byName(tx, "configs", name)[0]?.ID,
  })
  if (Result.isFailure(resolved)) return refuse(400, resolved.failure.message)
  const spec = resolved.success
  if (step.Action === "update") {
    const version = tx.get("services", step.ID)?.Version.Index ?? 0
    const updated = updateService(context, { name: step.ID, version, spec, rollback: false, ...(by && { by }) })
    return Result.map(updated, ({ Warnings }) => Warnings ?? [])
  }
  const replaced = step.Action === "replace" ? step.ID : undefined
  const former = replaced === undefined ? undefined : tx.get("services", replaced)
  const TaskTemplate = withInheritedLogin(spec.TaskTemplate, withNewestLogin(spec.TaskTemplate, former))
  if (replaced !== undefined) removeService(context, replaced)
  return Result.map(createService(context, { ...spec, TaskTemplate }, by, replaced), ({ Warnings }) => Warnings ?? [])
}
