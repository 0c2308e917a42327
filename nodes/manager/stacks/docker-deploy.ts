// `docker stack deploy`, for a simulation of Docker's swarm. That command has no plan: it sends a request for each
// object, and stops at the first that fails. Source: docker/cli cli/command/stack/swarm/deploy_composefile.go.

import * as Result from "effect/Result"
import type { Random } from "../../../core/random.ts"
import { policyOf } from "../../../core/store/policy.ts"
import type { Work } from "../../../core/work.ts"
import type { Refusal, StackPlan } from "../../protocol/release.ts"
import { specWork } from "./plan-services.ts"
import { refusalOf, type Step } from "./steps.ts"
import { type ReleaseContext, takeStep } from "./take-step.ts"

/**
 * Takes a plan's steps as Docker does. The steps before a refused one stay in effect. `engineNetworks` are the networks
 * of the manager's engine. Docker finds a removed network among them, and so does not create it again.
 */
export function* deployAsDocker(
  context: ReleaseContext,
  plan: StackPlan<Step>,
  engineNetworks: ReadonlyArray<string>,
): Work<StackPlan<Step>> {
  const isLeft = (step: Refusal["Step"]): boolean => step?.Kind === "network" && engineNetworks.includes(step.Name)
  // Docker checks what the file refers to before it sends the first service.
  const early = plan.Refusals.filter(({ Step }) => Step?.Kind !== "service" && !isLeft(Step))
  if (early.length > 0) return { ...plan, Refusals: early }

  const { skipsUnchangedServices } = policyOf(context.tx)
  const sent = plan.Steps.filter((step) => !isLeft(step)).map((step) =>
    skipsUnchangedServices ? step : asUpdate(step),
  )
  const Steps = withServicesShuffled(sent, context.random)
  const Warnings = [...plan.Warnings]
  for (const step of Steps) {
    yield specWork
    // Each step is a request of its own, so a port that a later one frees is still taken.
    const taken = takeStep({ ...context, isRelease: false }, step)
    if (Result.isFailure(taken)) return { ...plan, Steps, Refusals: [refusalOf(step, taken.failure)] }
    Warnings.push(...taken.success)
  }
  return { ...plan, Steps, Warnings, Refusals: [] }
}

const asUpdate = (step: Step): Step =>
  step.Kind === "service" && (step.Action === "keep" || step.Action === "retry") ? { ...step, Action: "update" } : step

/** Shuffles the steps of services, which Docker keeps in a Go map. The other steps stay where they are. */
function withServicesShuffled(steps: ReadonlyArray<Step>, random: Random): ReadonlyArray<Step> {
  const isService = ({ Kind, Action }: Step): boolean => Kind === "service" && Action !== "remove"
  const left = steps.filter(isService)
  return steps.flatMap((step) => (isService(step) ? left.splice(random.int(left.length), 1) : step))
}
