import * as Result from "effect/Result"
import { seconds } from "../../../core/instant.ts"
import { quorumOf } from "../../../nodes/protocol/quorum.ts"
import type { Cluster } from "../../cluster/cluster.ts"
import { statusOf } from "../../cluster/status.ts"
import type { RunUntil } from "../property/target.ts"

/**
 * Tries a write at every running manager of a cluster that has settled. Returns how the screen's headline disagrees
 * with the result, if it does.
 */
export function wrongHeadline(cluster: Cluster, runUntil: RunUntil): string | undefined {
  const { world, journal } = cluster
  const { problem } = quorumOf(statusOf(world, journal, undefined, { speed: 1, hostOf: () => undefined }))

  let isWritten = false
  for (const { name } of world.managers.filter(({ running }) => running)) {
    const spec = { Name: `headline-${name}-${Math.floor(cluster.now)}`, Data: "eA==" }
    cluster.apply(
      { type: "request", host: name, request: { op: "config.create", spec } },
      { answer: (answer) => (isWritten ||= Result.isSuccess(answer)) },
    )
  }

  if (runUntil(() => isWritten, seconds(30))) return problem && `a write succeeds, but the screen says "${problem}"`
  return problem ? undefined : "no write succeeds, but the screen shows a leader with its quorum"
}
