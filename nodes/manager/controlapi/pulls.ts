// Requests about nodes that pull a service's image before they have a task of it.

import * as Result from "effect/Result"
import type { Answer } from "../../../core/errors.ts"
import { limits } from "../../../core/limits.ts"
import { hasTriggers } from "../../../core/model/labels/values/triggers.ts"
import { isToRun, specId } from "../../../core/model/task.ts"
import type { Work } from "../../../core/work.ts"
import { Pipeline } from "../../../scheduler/placement/pipeline.ts"
import { Placer } from "../../../scheduler/placement/placer.ts"
import { nodesWithJobImage } from "../../../scheduler/placement/pulled.ts"
import { requestOfSpec } from "../../../scheduler/placement/request.ts"
import type { ControlContext } from "./context.ts"
import type { ControlRequest } from "./request.ts"
import { resolve } from "./resolve.ts"

/**
 * The IDs of the nodes that could take another task of a service, the best first. If none has capacity now, it returns the
 * eligible nodes, which may have capacity later.
 */
export function* pullTargets({ tx }: ControlContext, name: string): Work<Answer<ReadonlyArray<string>>> {
  const placer = new Placer()
  yield* placer.scanAll(tx)
  return Result.map(resolve(tx, "services", name), (service) => {
    const { ID, SpecVersion, Spec } = service
    const { TaskTemplate: spec, EndpointSpec: endpoint } = Spec
    const pipeline = new Pipeline(requestOfSpec(tx, { ServiceID: ID, specId: specId(ID, SpecVersion), spec, endpoint }))
    const eligible = [...placer.nodes.present()].filter((info) => pipeline.isEligible(info))
    const passing = eligible.filter((info) => pipeline.passes(info))
    const pulled = new Set(nodesWithJobImage(tx, service))
    return (passing.length > 0 ? passing : eligible)
      .sort((a, b) => Number(pulled.has(b.id)) - Number(pulled.has(a.id)) || a.tasks - b.tasks)
      .map(({ id }) => id)
  })
}

type PullNote = Extract<ControlRequest, { readonly op: "pull.note" }>

export function notePull({ tx }: ControlContext, { name, node, image, slots }: PullNote): Answer<null> {
  return Result.map(resolve(tx, "services", name), (service) => {
    const pulled = { NodeID: node, Image: image }
    for (const task of tx.find("tasks", "service", service.ID))
      if (isToRun(task.DesiredState) && task.Slot && slots.includes(task.Slot))
        tx.update("tasks", { ...task, Pulled: pulled })

    // A job with triggers also records the pull in its service. Earlier entries stay, because a rollback may need them.
    const { Pulled = [] } = service
    if (hasTriggers(service.Spec) && !Pulled.some(({ NodeID, Image }) => NodeID === node && Image === image))
      tx.update("services", { ...service, Pulled: [...Pulled.slice(-limits.revisions), pulled] })
    return null
  })
}
