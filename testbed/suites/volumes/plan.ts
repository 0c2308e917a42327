import { Random } from "../../../core/random.ts"
import { operationsIn, type TimedOperation } from "../../../sim/chaos/cluster/operation.ts"
import { type ClusterPlan, drawPlan } from "../../../sim/chaos/cluster/plan.ts"
import { archiveSequences } from "./archives.ts"
import { folderKinds } from "./folders.ts"
import type { VolumeOperation } from "./operations.ts"
import { writerVolumes } from "./services.ts"

type Kind = VolumeOperation | "heal" | "join as worker"

/** The steps that move volumes or disturb a move, with their weights. Unlike `themes`, every seed draws from them. */
const moveWeights: ReadonlyArray<readonly [Kind, number]> = [
  ["deploy with label", 4],
  ["remove writer", 1],
  ["move volume", 5],
  ["cancel move", 1],
  ["use any copy", 1],
  ["drain home", 4],
  ["activate any", 4],
  ["crash in move", 3],
  ["isolate in move", 1],
  ["fill target", 1],
  ["repair host", 5],
]
const moveKinds = moveWeights.flatMap(([kind, weight]) => Array<Kind>(weight).fill(kind))

/** What operators do, as sequences of steps on one volume. Steps that are drawn singly would rarely line up. */
const themes = {
  "standalone containers": [
    ["move volume", "write to other copy", "move back"],
    ["write at any host", "look at any host", "move back"],
    ["move volume", "write at home", "remove other copy", "look at any host", "drain home"],
  ],
  deletions: [
    ["scale to 0", "prune home", "scale to 1", "look at home", "drain home", "use newest copy"],
    ["scale to 0", "remove volume at home", "write at home", "scale to 1", "move back", "use any host"],
    ["move volume", "prune home", "prune any host", "move back", "use newest copy"],
    ["remove writer", "remove volume at home", "deploy with label"],
  ],
  renames: [["rename writer"], ["recreate writer"], ["move volume", "rename writer", "rename writer"]],
  labels: [
    ["deploy without label", "deploy with label", "roll back writer", "drain home", "activate any"],
    ["remove label", "join as worker", "restart writer", "crash home", "add label", "repair host"],
    ["remove writer", "drain home", "deploy without label", "activate any"],
    ["label per-node", "drain home", "activate any", "add label", "move back"],
  ],
  readers: [
    ["move volume", "run backup job at other copy"],
    ["run backup job", "drain home", "activate any"],
    ["deploy agent", "move volume", "join as worker"],
  ],
  recoveries: [
    ["isolate follower", "move volume", "force new cluster", "heal", "restart writer", "drain home", "use newest copy"],
    ["back up swarm", "move volume", "restore swarm", "restart writer", "use any copy", "move back"],
    ["move volume", "back up swarm", "rename writer", "move back", "restore swarm", "drain home", "use newest copy"],
  ],
  "second writers": [
    ["scale to 0", "keep writing at home", "scale to 1"],
    ["keep writing at home", "restart writer"],
    ["remove writer", "keep writing at home", "deploy with label"],
  ],
  "older disks": [
    ["snapshot home", "restart writer", "restore snapshot", "drain home"],
    ["snapshot home", "move volume", "move back", "restore snapshot"],
    ["snapshot home", "restart writer", "move volume", "restore snapshot", "use newest copy"],
  ],
  identities: [
    ["heal", "clone home", "restart writer"],
    ["move volume", "heal", "clone home", "crash home", "repair host"],
    ["move volume", "rejoin home"],
    ["move volume", "rejoin other copy", "rejoin home"],
  ],
} satisfies Record<string, ReadonlyArray<ReadonlyArray<Kind>>>

/** The sequences that manuals prescribe for a restart or a backup. */
const restartSequences: ReadonlyArray<ReadonlyArray<Kind>> = [
  ["restart container", "restart container", "start old containers"],
  ["stop container", "start old containers", "restart writer", "start old containers"],
  ["restart container", "move volume", "start old containers at other copy", "move back"],
  ["restart container", "crash home", "repair host", "start old containers"],
  ["restart container", "rename writer"],
]

/** The seed's plan for a whole cluster, with steps about volumes between its own. */
export function drawVolumePlan(seed: number): ClusterPlan {
  const { load: _, steps: clusterSteps, ...plan } = drawPlan(seed)
  const random = new Random(`volumes ${seed}`)
  // With all themes in every seed, most volumes would soon be waiting for the operator.
  const chosen: Array<ReadonlyArray<ReadonlyArray<Kind>>> = Object.values(themes).filter(() => random.chance(0.3))
  if (seed % 3 === 0) chosen.push(archiveSequences)
  const step = (kind: string, n: number, run_ms: number): TimedOperation => ({
    act: { kind, n, m: random.int(1_000) },
    run_ms,
  })
  // A pass of a simulated copy takes 400 ms, so the next step often meets a move half way.
  const drawMoveStep = (): TimedOperation =>
    step(random.pick(moveKinds) ?? "move volume", random.int(1_000), random.int(2) * 3_000 + random.int(1_500))
  function drawSequence(from = chosen): ReadonlyArray<TimedOperation> {
    const n = random.int(1_000)
    return (random.pick(random.pick(from) ?? []) ?? []).flatMap((kind) => [
      ...(random.chance(0.15) ? [drawMoveStep()] : []),
      step(kind, n, random.int(random.chance(0.3) ? 2_000 : 12_000)),
    ])
  }

  const steps = writerVolumes.map((_, n) => {
    const isUnlabelled = chosen.includes(themes.labels) && random.chance(0.5)
    return step(isUnlabelled ? "deploy without label" : "deploy with label", n, 1_000)
  })
  // Managers that go back to before a change of roles or of the root certificate need repairs of another kind.
  const excluded = chosen.includes(themes.recoveries) ? operationsIn("membership") : {}
  for (const [index, clusterStep] of clusterSteps.slice(0, 30).entries()) {
    if (index % 5 === 0) steps.push(...drawSequence())
    steps.push(drawMoveStep(), drawMoveStep())
    if (!(clusterStep.act.kind in excluded)) steps.push(clusterStep)
  }
  // These steps come last, so that a saved seed still begins with the steps that it had.
  if (random.chance(0.5))
    steps.push(step("heal", 0, 5_000), ...drawSequence([restartSequences]), ...drawSequence([restartSequences]))
  // Most pauses outlast a failover. The short ones meet a task that has its node, and has yet to start.
  for (let left = random.chance(0.5) ? 10 : 0; left > 0; left--)
    steps.push(step(random.pick(folderKinds) ?? "", random.int(1_000), random.int(random.chance(0.3) ? 6_000 : 40_000)))
  return { ...plan, steps }
}
