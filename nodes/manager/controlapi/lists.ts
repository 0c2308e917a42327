import type { Answer } from "../../../core/errors.ts"
import type { ControlContext } from "./context.ts"
import type { Listing } from "./listing.ts"
import { listNetworks } from "./networks.ts"
import { listNodes } from "./nodes.ts"
import type { ControlRequest } from "./request.ts"
import { listData } from "./secrets-and-configs.ts"
import { listServices } from "./services.ts"
import { listTasks } from "./tasks.ts"

export type ListRequest = Extract<ControlRequest, { readonly op: `${string}.list` }>

export const isListRequest = (request: ControlRequest): request is ListRequest => request.op.endsWith(".list")

/** Validates a list request, and takes a snapshot of the objects to list. A long list is rendered as it is read. */
export function openList(context: ControlContext, request: ListRequest): Answer<Listing<object>> {
  switch (request.op) {
    case "node.list":
      return listNodes(context, request.filters)
    case "service.list":
      return listServices(context, request.filters, request.status)
    case "task.list":
      return listTasks(context, request.filters)
    case "network.list":
      return listNetworks(context, request.filters)
    case "secret.list":
      return listData(context, "secrets", request.filters)
    case "config.list":
      return listData(context, "configs", request.filters)
  }
}
