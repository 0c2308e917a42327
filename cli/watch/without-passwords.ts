import { redactedSpec } from "../../nodes/diagnosis/redacted-specs.ts"
import type { ClusterStatus } from "../../nodes/protocol/status.ts"

/** Returns the status with `***` in place of the passwords in its services' specs. */
export const withoutPasswords = (status: ClusterStatus): ClusterStatus => ({
  ...status,
  services: status.services.map(({ Spec, PreviousSpec, ...service }) => ({
    ...service,
    Spec: redactedSpec(Spec),
    ...(PreviousSpec && { PreviousSpec: redactedSpec(PreviousSpec) }),
  })),
})
