import { isLogin } from "../../../../core/registry-errors.ts"

/** How registries treat a host. "expired": they refuse every login. "slow" and "stalled" concern the download of layers. */
export const registryConditions = ["working", "expired", "throttled", "failing", "slow", "stalled"] as const
export type RegistryCondition = (typeof registryConditions)[number]

/** Docker's error for a manifest request under this condition, if any. */
export function conditionError(condition: RegistryCondition, auth: string | undefined): string | undefined {
  if (condition === "throttled") return "toomanyrequests: You have reached your pull rate limit"
  if (condition === "failing") return "received unexpected HTTP status: 503 Service Unavailable"
  return condition === "expired" && isLogin(auth) ? "denied: denied" : undefined
}

/** The status with which Docker answers a lookup that has failed. */
export function statusOfLookup(error: string): 404 | 500 {
  return /^(Get "|received unexpected|toomanyrequests)/.test(error) ? 500 : 404
}
