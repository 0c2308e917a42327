import { seconds } from "../../../core/instant.ts"

/**
 * How long a state must last before a drain reports it or relies on it, such as a replacement that runs or has no node.
 * The docker CLI verifies a service for as long.
 */
export const settle_ms = seconds(5)
