import type { ServiceSpec } from "../../core/model/service.ts"
import type { Assignment } from "../protocol/dispatcher.ts"

/** The spec of a task's service, as far as its node knows it. */
export const serviceSpecOf = ({ serviceName, serviceLabels = {}, spec }: Assignment): ServiceSpec => ({
  Name: serviceName,
  Labels: serviceLabels,
  TaskTemplate: spec,
})
