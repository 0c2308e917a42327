import type { Meta } from "./common.ts"
import type { Deploy } from "./history.ts"
import type { ServiceSpec } from "./service.ts"

/** A former spec of a service. The present one is in the service. ID is `revisionId()`. */
export interface RevisionRecord extends Meta {
  readonly ServiceID: string
  readonly Deploy: Deploy
  readonly Spec: ServiceSpec
}

export const revisionId = (serviceId: string, revision: number): string => `${serviceId}.${revision}`
