import type { LockStores } from "../../docker/lock-store.ts"

/** They bring an interpreter for Lua, which containers do not need. */
export async function loadLockStores(): Promise<LockStores> {
  const { createRedis } = await import("./redis.ts")
  const { createPostgres } = await import("./postgres.ts")
  return { redis: createRedis, postgres: createPostgres }
}
