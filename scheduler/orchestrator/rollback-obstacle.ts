import { joined } from "../../core/counted.ts"
import { referencesOf } from "../../core/model/reference-ids.ts"
import type { Service } from "../../core/model/service.ts"
import { policyOf } from "../../core/store/policy.ts"
import type { Reader } from "../../core/store/reader.ts"

/** Why a service cannot return to its previous spec: the secrets and configs of that spec that have been removed. */
export function rollbackObstacle(reader: Reader, { PreviousSpec }: Service): string | undefined {
  if (PreviousSpec === undefined || !policyOf(reader).guardsRollbackFiles) return undefined
  const removed = referencesOf(PreviousSpec).filter(({ kind, id }) => !reader.get(`${kind}s`, id))
  const names = [...new Set(removed.map(({ kind, name }) => `${kind} ${name}`))]
  if (names.length === 0) return undefined
  return `cannot roll back: ${joined(names, "and")} of the previous spec ${names.length === 1 ? "was" : "were"} removed`
}
