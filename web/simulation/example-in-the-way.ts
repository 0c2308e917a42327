import { Cluster } from "../../sim/cluster/cluster.ts"
import type { Act } from "../../sim/session/run.ts"
import { runsExample, stackFile, stackName } from "../cluster/example.ts"
import { home, resolve } from "../platform/path.ts"

/**
 * Whether the editor's file is refused as an update of the example, but not as a new stack: a network's options and a service's mode
 * cannot change. It is tried on another cluster, because the user's may be paused. A stack of the user's own is never in the way.
 */
export function isExampleInTheWay(
  acts: ReadonlyArray<Act>,
  example: string,
  env: Readonly<Record<string, string>>,
): boolean {
  if (!runsExample(acts, example)) return false
  const cluster = new Cluster({ seed: "trial", managers: 1, workers: 0 })
  const isAccepted = (): boolean => {
    try {
      cluster.deploy({ path: resolve(home, stackFile) }, stackName, { env, prune: true, dryRun: true })
      return true
    } catch {
      return false
    }
  }
  if (!isAccepted()) return false
  cluster.deploy({ text: example }, stackName)
  return !isAccepted()
}
