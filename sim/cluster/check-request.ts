import { unknownMembers } from "../../core/go/json/walk.ts"
import { ServiceSpec } from "../../core/model/service.ts"
import { isControlOp } from "../../nodes/manager/controlapi/handle-request.ts"
import { isRecord } from "../actions/fields.ts"
import { shown } from "./arguments.ts"

/** Matches the requests about an object that exists. */
const ofOneObject =
  /^(?:(?:node|service|task|network|secret|config)\.(?:inspect|update|remove|restore)|volume\.(?:use|move|forget|import|cancel)|stack\.rollback)$/

/**
 * Validates a request of a test or a schedule. Those skip the Engine API, which would have read the body before a
 * manager sees it.
 */
export function checkRequest(request: unknown): void {
  const { op, name, spec, filters } = isRecord(request) ? request : {}
  if (typeof op !== "string" || !isControlOp(op)) throw new TypeError(`there is no request with the op ${shown(op)}`)
  if (op.endsWith(".list") && filters === undefined) throw new TypeError(`${op} needs filters, such as {}`)
  if (ofOneObject.test(op) && typeof name !== "string") throw new TypeError(`${op} needs a name`)
  if (op === "service.create" || op === "service.update") checkServiceSpec(spec)
}

export function checkServiceSpec(spec: unknown): void {
  if (!isRecord(spec) || !isRecord(spec.TaskTemplate)) throw new TypeError("a service's spec needs a TaskTemplate")
  const [unknown] = unknownMembers(spec, ServiceSpec)
  if (unknown !== undefined) throw new TypeError(`a service's spec has no field ${unknown}`)
}
