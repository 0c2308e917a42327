import { minutes, seconds } from "../../../core/instant.ts"
import { Random } from "../../../core/random.ts"
import { type Choice, nth } from "../../../sim/actions/cluster-row.ts"
import { perform } from "../../../sim/actions/table.ts"
import {
  type ReleasePlan,
  type ReleaseRun,
  type ReleaseSuite,
  releaseSuite,
} from "../../../sim/chaos/cluster/release-suite.ts"
import type { RunUntil } from "../../../sim/chaos/property/target.ts"
import { mountShare } from "./containers.ts"
import { recover, type Scene, servicesOf, stopOldServers, tellEngine, writerOperations } from "./operations.ts"
import { backupImage, homeLayout, type Site, serverImage, storages } from "./project.ts"
import { Referee, start_ms_max } from "./referee.ts"

type Count = keyof Referee["counts"]
type Kind = keyof typeof writerOperations

/** Tests whatever may start a second server on a database's files, and neighbours that must not hold anything back. */
export const writerSuite: ReleaseSuite<Count> = releaseSuite({
  script: "chaos writers",
  draw: drawPlan,
  counts: ["servers started", "jobs and steps started", "seconds held"],
  prepare,
})

const kinds = Object.keys(writerOperations)

/** Sequences of steps, which would rarely line up if they were drawn singly. */
const stories: ReadonlyArray<ReadonlyArray<Kind>> = [
  ["run old server", "deploy", "stop old servers", "reboot host"],
  ["deploy with job", "scale to 0", "run old server", "scale to 1", "run jobs again", "stop old servers"],
  ["rename with prune"],
  ["scale to 0", "deploy copy", "scale to 1", "run jobs again", "remove copy"],
  ["scale to 2", "restart", "scale to 1"],
  ["scale beyond the nodes", "scale to 1"],
  ["run backup", "restart"],
  ["run cron", "restart", "reboot host"],
  ["deploy with apps", "restart"],
  ["kill daemon", "deploy", "recover"],
  ["isolate host", "remove project", "deploy", "recover"],
  ["stall daemon", "drain host", "recover"],
]

function drawPlan(seed: number): ReleasePlan {
  const random = new Random(`writers ${seed}`)
  const drawOne = (): string => random.pick(kinds) ?? ""
  const drawStory = (): ReadonlyArray<string> =>
    (random.pick(stories) ?? []).flatMap((kind) => (random.chance(0.3) ? [drawOne(), kind] : kind))
  const drawn = Array.from({ length: random.range(2, 4) }, () => [...drawStory(), drawOne(), "recover"])
  const steps = ["deploy", ...drawn.flat()].map((kind) => ({
    act: { kind, n: random.int(1_000), m: random.int(1_000) },
    // The short pauses meet a task that is about to start.
    run_ms: random.range(0, random.pick([seconds(1), seconds(8), seconds(40), minutes(2)]) ?? 0),
  }))
  return { seed, steps }
}

function prepare(seed: number): ReleaseRun<Count> {
  const directory = seed % 3 === 0 ? "" : "main"
  const site: Site = { seed, storage: nth(storages, seed) ?? {}, directory, mountsHome: seed % 3 === 2 }
  let scene: Scene | undefined
  let referee: Referee | undefined
  const operations = Object.entries(writerOperations).map(([kind, aim]) => {
    const pick = (choice: Choice) => scene && aim(choice, scene)
    return [kind, { weight: 1, pick }] as const
  })
  return {
    operations: Object.fromEntries(operations),
    checkers: [],
    checks: [{ name: "writers", watch: () => ({ event: () => referee?.check() }) }],
    setup(cluster) {
      scene = { cluster, site, serial: 0 }
      referee = new Referee(cluster.world, site)
      mountShare(cluster.world)
      for (const host of cluster.world.hosts)
        for (const image of [serverImage, homeLayout.image, backupImage]) tellEngine(scene, host, { op: "pull", image })
      cluster.run("2s")
    },
    settle: (_, __, runUntil) => scene && settle(scene, runUntil),
    count: () => referee?.counts ?? { "servers started": 0, "jobs and steps started": 0, "seconds held": 0 },
  }
}

/** Ends the faults, and then removes the servers that hold others back, so that those have to start. */
function settle(scene: Scene, runUntil: RunUntil): undefined {
  const { cluster } = scene
  function wait(): void {
    for (const action of recover(cluster.world)) perform(cluster, action)
    runUntil(() => false, start_ms_max + seconds(15))
  }
  wait()
  stopOldServers(scene)
  for (const { Spec } of servicesOf(cluster.world))
    if (/^copy_|-run-/.test(Spec.Name)) perform(cluster, { do: "remove-service", service: Spec.Name })
  wait()
}
