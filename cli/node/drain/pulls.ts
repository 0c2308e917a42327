import * as api from "../../../client/api/index.ts"
import { ifAnswered } from "../../../client/errors.ts"
import { pullAhead } from "../../../client/registry/pull-ahead.ts"
import type { Deadline } from "../../../client/release/deadline.ts"
import type { Node, Service } from "../../../client/types.ts"
import { pulledImagesOf } from "../../../core/model/logins.ts"
import type { Plan, PlanStep } from "../../../scheduler/plan/plan.ts"
import type { Cli } from "../../cli.ts"

const pullsAtOnce = 4

/**
 * Pulls the images on the plan's target nodes. In the returned plan, a task is unplaced if no node can pull its image.
 */
export async function pullOnTargets(deadline: Deadline<Cli>, drained: Node, plan: Plan): Promise<Plan> {
  const { caller: cli } = deadline
  const startsOf = ({ Spec }: Service) =>
    plan.Steps.filter(({ Action, Service }) => Action === "start" && Service === Spec.Name)
  const services = (await api.listServices(cli.engine)).filter(
    (service) => startsOf(service).length > 0 && pulledImagesOf(service.Spec.TaskTemplate).length > 0,
  )
  if (services.length > 0 && cli.isTerminal) cli.err("Pulling the images on the other nodes\n")

  const failed = new Map<PlanStep, string>()
  const pull = async (service: Service, target: string): Promise<void> => {
    const steps = startsOf(service).filter(({ NodeID }) => NodeID === target)
    const slots = steps.flatMap(({ Slot }) => Slot ?? [])
    const first = await pullAhead(deadline, service.Spec, [target], slots)
    if (first === undefined || first.isUntried) return

    const able = (await ifAnswered(api.listPullTargets(cli.engine, service.ID))) ?? []
    const others = able.filter((id) => id !== target && id !== drained.ID)
    const second = await pullAhead(deadline, service.Spec, others, slots)
    if (second && !second.isUntried) for (const step of steps) failed.set(step, first.reason)
  }
  // Each node pulls a few images at a time, so that one stalled pull does not keep the others from being tried.
  await Promise.all(
    [...new Set(services.flatMap(startsOf).map(({ NodeID }) => NodeID))].flatMap((target) => {
      const queue = services.filter((service) => startsOf(service).some(({ NodeID }) => NodeID === target)).values()
      return Array.from({ length: pullsAtOnce }, async () => {
        for (const service of queue) await pull(service, target)
      })
    }),
  )
  deadline.checkInterrupt()

  const unplaced = [...failed].map(([step, reason]) => ({ ...step, Reason: `no node can pull its image: ${reason}` }))
  for (const name of new Set(unplaced.map(({ Service }) => Service)))
    cli.err(`Warning: no other node can pull the image of ${name}\n`)
  return { ...plan, Steps: plan.Steps.filter((step) => !failed.has(step)), Unplaced: [...plan.Unplaced, ...unplaced] }
}
