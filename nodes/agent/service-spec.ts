import type { ServiceSpec } from "../../core/model/service.ts"
import type { Assignment } from "../protocol/dispatcher.ts"

/** As much of a task's service as its node knows. */
export const serviceSpecOf = ({ serviceName, serviceLabels = {}, spec }: Assignment): ServiceSpec => ({
  Name: serviceName,
  Labels: serviceLabels,
  TaskTemplate: spec,
})
