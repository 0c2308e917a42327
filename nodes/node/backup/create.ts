import * as Result from "effect/Result"
import { type Answer, refuse } from "../../../core/errors.ts"
import { type Instant, toRfc3339 } from "../../../core/instant.ts"
import type { ClusterStore } from "../../../core/store/store.ts"
import { drydockVersion } from "../../../core/version.ts"
import type { Work } from "../../../core/work.ts"
import { clusterOf } from "../../manager/controlapi/swarm.ts"
import { type Backup, backupKind, stateFormat } from "./format.ts"
import { imagesToBackUp } from "./images.ts"

/** The bytes that are encoded between two yields. Encoding them takes about 10 ms. */
const portion_bytes = 512 * 1024

/** A backup of the store as it is at the first step. The manager may go on writing between the steps. */
export function* createBackup(store: ClusterStore | undefined, now: Instant): Work<Answer<Backup>> {
  const cluster = store && clusterOf(store)
  if (store === undefined || cluster === undefined) return refuse(503, "this manager has no state to back up yet")
  // Without the key, a restored manager could not sign its own certificate.
  if (cluster.RootCA?.CAKey === "") {
    const advice = "stop a manager and copy its data directory instead"
    return refuse(400, `a swarm whose root key is at an external CA cannot be backed up this way: ${advice}`)
  }
  const Images = imagesToBackUp(store).length
  const contents = {
    ClusterID: cluster.ID,
    Nodes: store.count("nodes"),
    Services: store.count("services"),
    ...(Images > 0 && { Images }),
  }
  const writer = store.snapshot()
  for (;;) {
    yield
    const snapshot = writer.write(portion_bytes)
    if (snapshot === undefined) continue
    const origin = { Kind: backupKind, Format: stateFormat, Release: drydockVersion } as const
    const header = { ...origin, CreatedAt: toRfc3339(now), ...contents, Bytes: snapshot.length }
    return Result.succeed({ header, snapshot })
  }
}
