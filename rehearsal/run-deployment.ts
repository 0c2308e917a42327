import { descope, type StackSpecs } from "../compose/index.ts"
import { referencesOf } from "../core/model/reference-ids.ts"
import { modeChange } from "../nodes/manager/controlapi/validate-service.ts"
import type { Refusal as PlannedRefusal, ShownStep } from "../nodes/protocol/release.ts"
import type { Refusal } from "./outcome.ts"
import type { Rehearsal } from "./rehearsal.ts"

/**
 * Deploys a stack over the one that runs, and returns the refusals. A real deploy that is refused changes nothing. Here
 * it is tried again without the refused objects, so that one report also shows the effects of the other changes.
 */
export function deployWhatIsAccepted(rehearsal: Rehearsal, stack: StackSpecs): ReadonlyArray<Refusal> {
  const refusals = rehearsal.tryDeploy(stack)
  const without = <T extends { readonly Name: string }>(kind: ShownStep["Kind"], objects: ReadonlyArray<T>) =>
    objects.filter(({ Name }) => !refusals.some(({ Step }) => Step?.Kind === kind && Step.Name === Name))
  if (refusals.length > 0) {
    const files = { secrets: without("secret", stack.secrets), configs: without("config", stack.configs) }
    rehearsal.tryDeploy({ ...stack, ...files, services: without("service", stack.services) })
  }
  return refusals.map((refusal) => describe(refusal, stack))
}

function describe({ Step, Error: error, Message }: PlannedRefusal, { namespace, services }: StackSpecs): Refusal {
  const users = services.filter((spec) =>
    Step?.Kind === "service"
      ? spec.Name === Step.Name
      : referencesOf(spec).some(({ kind, name }) => kind === Step?.Kind && name === Step.Name),
  )
  return {
    what: Step ? `${Step.Kind} ${descope(namespace, Step.Name)}` : `stack ${namespace}`,
    ...((Step?.Kind === "secret" || Step?.Kind === "config") && Step.Action !== "create" && { isChangedFile: true }),
    ...(error?.message === modeChange.message && { isChangedMode: true }),
    reason: (error?.message.replace(/^.*desc = /, "") ?? Message).replaceAll(`${namespace}_`, ""),
    services: (users.length > 0 ? users : services).map(({ Name }) => descope(namespace, Name)),
  }
}
