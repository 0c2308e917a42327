import { minutes } from "../../../core/instant.ts"
import { replicasOf } from "../../../core/model/defaults.ts"
import type { Service } from "../../../core/model/service.ts"
import { Random } from "../../../core/random.ts"
import { perform } from "../../../sim/actions/table.ts"
import { CausesRecorded } from "../../../sim/chaos/cluster/checkers/causes.ts"
import { ForwardOnly, OnePerSlot } from "../../../sim/chaos/cluster/checkers/slots.ts"
import { UpdateStatusOnce } from "../../../sim/chaos/cluster/checkers/updates.ts"
import { OrchestrationViolation } from "../../../sim/chaos/cluster/observation.ts"
import { weightedKinds } from "../../../sim/chaos/cluster/operation.ts"
import {
  type ReleasePlan,
  type ReleaseRun,
  type ReleaseSuite,
  releaseSuite,
} from "../../../sim/chaos/cluster/release-suite.ts"
import type { Check } from "../../../sim/chaos/property/check.ts"
import type { ClusterRun, RunUntil } from "../../../sim/chaos/property/target.ts"
import type { Cluster } from "../../../sim/cluster/cluster.ts"
import { listContainers } from "../../../sim/cluster/containers.ts"
import { Deployer } from "./deployer.ts"
import { dependencyOperations, repairs } from "./operations.ts"
import { StartOrder } from "./start-order.ts"

type Count = "releases" | "migrations"

/** Releases of a stack with a database, a migration and an application, under faults: `depends_on` must hold. */
export const dependencySuite: ReleaseSuite<Count> = releaseSuite({
  script: "chaos dependencies",
  draw: drawPlan,
  counts: ["releases", "migrations"],
  prepare,
})

/** Draws a plan, which begins with a deploy. Short waits let faults hit its request, and long ones its migration. */
function drawPlan(seed: number): ReleasePlan {
  const random = new Random(`dependencies ${seed}`)
  const kinds = weightedKinds(dependencyOperations(new Deployer(), new StartOrder()))
  const steps = Array.from({ length: random.range(8, 20) }, (_, index) => ({
    act: { kind: index === 0 ? "deploy" : (random.pick(kinds) ?? "recover"), n: random.int(1_000), m: 0 },
    run_ms: random.range(0, random.pick([100, 3_000, 6_000, 20_000]) ?? 0),
  }))
  return { seed, steps }
}

function prepare(): ReleaseRun<Count> {
  const deployer = new Deployer()
  const order = new StartOrder()
  return {
    operations: dependencyOperations(deployer, order),
    checkers: [new ForwardOnly(), new OnePerSlot(), new CausesRecorded(), new UpdateStatusOnce()],
    checks: [releasesInOrder(deployer, order)],
    setup: () => {},
    settle: (cluster, _, runUntil) => void settle(cluster, deployer, runUntil),
    count: () => ({ migrations: order.migrations, releases: deployer.release.number }),
  }
}

/**
 * The interval between checks. It is shorter than the time from a container's start to its removal, or to the start of
 * one that waits for it.
 */
const check_ms = 50

/** Lets the deploy proceed between events, and checks what the engines start. */
const releasesInOrder = (deployer: Deployer, order: StartOrder): Check<ClusterRun> => ({
  name: "start order",
  watch({ cluster }) {
    let dueAt = 0
    const event = (): undefined => {
      // Nothing changes between events, so the last one before the check is due stands for that moment.
      const nextAt = cluster.world.queue.nextAt ?? dueAt
      if (nextAt < dueAt) return
      dueAt = nextAt + check_ms
      const violation = order.check(cluster.world.hosts) ?? order.checkRefusals((number) => deployer.wasRefused(number))
      if (violation) throw new OrchestrationViolation(violation.checker, cluster.now, violation.what)
      deployer.proceed(cluster)
    }
    return { event }
  },
})

/**
 * Ends the faults. Checks that the application gets all its replicas back, even while its update waits for a
 * dependency, that all nodes become ready, and that a good release then goes through.
 */
function settle(cluster: Cluster, deployer: Deployer, runUntil: RunUntil): void {
  const { world } = cluster
  const find = (name: string): Service | undefined => world.bestStore()?.find("services", "name", name)[0]
  const expect = (checker: string, what: string, condition: () => boolean): void => {
    for (const end = world.now + minutes(3); world.now < end; runUntil(() => false, 1_000)) {
      // A drain that was on its way may still arrive.
      for (const action of repairs(world)) perform(cluster, action)
      if (world.leader() !== undefined && condition()) return
    }
    const states = cluster.services().map(({ Spec, UpdateStatus }) => `${Spec.Name}: ${UpdateStatus?.Message}`)
    throw new OrchestrationViolation(checker, world.now, `${what} (${states.join("; ")})`)
  }
  expect("failed tasks are replaced", "the application does not have all its replicas", () => {
    const app = find("shop_app")
    if (app === undefined || (app.Hold && !app.Hold.Serving)) return true
    return listContainers(world, "shop_app").length >= replicasOf(app.Spec)
  })
  expect("the cluster recovers", "a node is not ready", () =>
    cluster.nodes().every(({ Status, Spec }) => Status.State === "ready" && Spec.Availability === "active"),
  )
  deployer.beginNext()
  let retryAt = world.now + minutes(1)
  expect("a good release goes through", "the last release does not converge", () => {
    const { Env = [] } = find("shop_proxy")?.Spec.TaskTemplate.ContainerSpec ?? {}
    if (Env.includes(`RELEASE=${deployer.release.number}`) && cluster.converged()) return true
    // A fault from before may still fail a request or pause an update. A user would deploy again.
    if (world.now >= retryAt) {
      retryAt = world.now + minutes(1)
      deployer.begin(deployer.release)
    }
    return false
  })
}
