import { minutes, seconds } from "../../../core/instant.ts"
import { Random } from "../../../core/random.ts"
import { type Choice, nth } from "../../../sim/actions/cluster-row.ts"
import { type Action, perform } from "../../../sim/actions/table.ts"
import {
  type ReleasePlan,
  type ReleaseRun,
  type ReleaseSuite,
  releaseSuite,
} from "../../../sim/chaos/cluster/release-suite.ts"
import type { RunUntil } from "../../../sim/chaos/property/target.ts"
import type { Cluster } from "../../../sim/cluster/cluster.ts"
import type { World } from "../../../sim/world/world.ts"
import { listRunning, type Running } from "../writers/containers.ts"
import { recover, servicesOf } from "../writers/operations.ts"
import { patchEachNode } from "./patch-day.ts"
import { Referee } from "./referee.ts"
import { companions, database, type Layout, reserving, stackOf, storages, writersApart } from "./stack.ts"

type Count = keyof Referee["counts"]

/** Tests that a stack without labels keeps its data, and that nothing else waits. */
export const stackSuite: ReleaseSuite<Count> = releaseSuite({
  script: "chaos stacks",
  draw: drawPlan,
  counts: ["rows written", "starts on rows"],
  prepare,
})

interface Scene {
  readonly cluster: Cluster
  readonly layout: Layout
}

type Aim = (choice: Choice, scene: Scene) => Action | ReadonlyArray<Action> | undefined

const withData = ["shop_db", "shop_db", "shop_app", "shop_set"]

/** A container with data, most often the database's, or that of one of the writers apart. */
function findContainer({ world, n, m }: Choice): Running | undefined {
  const apart = writersApart.map(({ Name }) => Name)
  const hasApart = servicesOf(world).some(({ Spec }) => apart.includes(Spec.Name))
  const name = nth(hasApart ? [...withData, ...apart, ...apart] : withData, n)
  return nth(
    listRunning(world).filter(({ service }) => service === name),
    m,
  )
}

const atHost =
  (...faults: ReadonlyArray<"crash" | "start" | "isolate" | "kill-daemon" | "engine-down" | "drain" | "pause">): Aim =>
  (choice) =>
    faults.map((fault) => ({ do: fault, host: findContainer(choice)?.host.name ?? choice.host }))

/** `docker kill` of a container with data, or `docker restart` if it `startsAgain`. */
const stopContainer =
  (startsAgain: boolean): Aim =>
  (choice, { cluster }) => {
    const found = findContainer(choice)
    if (!found?.host.hasEngine) return undefined
    const [host, containerId] = [found.host.name, found.container.Id]
    cluster.apply({ type: "engine", host, request: { op: "stop", containerId, grace_ms: 0 } })
    if (startsAgain) cluster.apply({ type: "engine", host, request: { op: "start", containerId } })
    return undefined
  }

const scale =
  (service: string, ...counts: ReadonlyArray<number>): Aim =>
  ({ m }) => ({ do: "scale", service, replicas: nth(counts, m) ?? 1 })

const renamed = "shop_postgres"

const remove = (world: World, names: ReadonlyArray<string>): ReadonlyArray<Action> =>
  servicesOf(world).flatMap(
    ({ Spec }): ReadonlyArray<Action> =>
      names.includes(Spec.Name) ? [{ do: "remove-service", service: Spec.Name }] : [],
  )

/** Adds a reader or a backup of the app's volume, or runs it again. */
const addCompanion: Aim = ({ world, n, m, host }) => {
  const app = listRunning(world).find(({ service }) => service === "shop_app")
  const spec = nth(companions(m % 3 === 0 ? host : (app?.host.name ?? host)), n)
  if (spec === undefined) return undefined
  const exists = servicesOf(world).some(({ Spec }) => Spec.Name === spec.Name)
  return exists ? { do: "force-update", service: spec.Name } : { do: "create-service", spec }
}

/** Cuts the power of all hosts. Two get it back at once, so that the tasks of the others look for capacity there. */
const cutPower: Aim = (choice) => {
  const hosts = choice.world.hosts.map(({ name }) => name)
  const first = [findContainer(choice)?.host.name ?? choice.host, nth(hosts, choice.m) ?? choice.host]
  return [
    ...hosts.map((host) => ({ do: "crash", host }) as const),
    ...first.map((host) => ({ do: "start", host }) as const),
  ]
}

const operations = {
  "crash host": atHost("crash"),
  "reboot host": atHost("crash", "start"),
  "isolate host": atHost("isolate"),
  "kill daemon": atHost("kill-daemon"),
  "stop engine": atHost("engine-down"),
  "drain host": atHost("drain"),
  "pause host": atHost("pause"),
  "kill container": stopContainer(false),
  "restart container": stopContainer(true),
  update: ({ n }) => ({ do: "force-update", service: nth(withData, n) ?? "" }),
  "scale to 0": scale("shop_db", 0),
  "scale to 1": scale("shop_db", 1),
  "scale to 3": scale("shop_db", 3),
  "scale app": scale("shop_app", 0, 1, 2, 3),
  "scale web": scale("shop_web", 1, 4, 7),
  "reserve more": ({ m }, { layout }) => ({
    do: "update-service",
    service: "shop_db",
    spec: reserving(database(layout), nth([5, 7, 12], m) ?? 0),
  }),
  "add companion": addCompanion,
  "cut power": cutPower,
  // Without --prune, the old service stays.
  rename: (_, { layout }) => ({ do: "create-service", spec: database(layout, "postgres", ["-c", "fsync=on"]) }),
  "remove renamed": ({ world }) => remove(world, [renamed]),
  "hand over": () => ({ do: "transfer" }),
  recover: ({ world }) => recover(world),
} satisfies Record<string, Aim>

function drawPlan(seed: number): ReleasePlan {
  const random = new Random(`stacks ${seed}`)
  const kinds = Object.keys(operations)
  const drawRound = (): ReadonlyArray<string> => [
    ...Array.from({ length: random.range(1, 3) }, () => random.pick(kinds) ?? ""),
    "recover",
  ]
  const steps = Array.from({ length: random.range(2, 4) }, drawRound)
    .flat()
    .map((kind) => ({
      act: { kind, n: random.int(1_000), m: random.int(1_000) },
      run_ms: random.range(0, random.pick([seconds(2), seconds(40), seconds(90)]) ?? 0),
    }))
  return { seed, steps }
}

function prepare(seed: number): ReleaseRun<Count> {
  const layout: Layout = {
    storage: nth(storages, seed) ?? "volume",
    order: seed % 2 ? "start-first" : "stop-first",
    reserves: seed % 3 > 0,
    hasWritersApart: seed % 7 >= 5,
  }
  let scene: Scene | undefined
  let referee: Referee | undefined
  const rows = Object.entries(operations).map(([kind, aim]: readonly [string, Aim]) => {
    const pick = (choice: Choice) => scene && aim(choice, scene)
    return [kind, { weight: 1, pick }] as const
  })
  return {
    operations: Object.fromEntries(rows),
    checkers: [],
    checks: [{ name: "stacks", watch: () => ({ event: () => referee?.check() }) }],
    setup(cluster) {
      scene = { cluster, layout }
      referee = new Referee(cluster.world, layout)
      for (const spec of stackOf(layout)) cluster.createService(spec)
      cluster.converge()
    },
    settle(cluster, _, runUntil) {
      if (referee) settle({ cluster, layout }, referee, runUntil)
      if (seed % 3 === 0) patchEachNode(cluster, seed, runUntil)
      return undefined
    },
    count: () => referee?.counts ?? { "rows written": 0, "starts on rows": 0 },
  }
}

/** Ends the faults, and then returns to the first specs. Nobody has to choose a copy for that. */
function settle({ cluster, layout }: Scene, referee: Referee, runUntil: RunUntil): undefined {
  const { world } = cluster
  const act = (actions: ReadonlyArray<Action>): void => {
    for (const action of actions) perform(cluster, action)
    runUntil(() => false, seconds(20))
  }
  act(recover(world))
  act(world.hosts.map(({ name: host }) => ({ do: "activate", host })))
  act(remove(world, [renamed, ...companions("").map(({ Name }) => Name)]))
  runUntil(() => referee.crowdedOut() === undefined, minutes(3))
  const crowdedOut = referee.crowdedOut()
  if (crowdedOut !== undefined) referee.fail("capacity", crowdedOut)

  act(stackOf(layout).map((spec) => ({ do: "update-service", service: spec.Name, spec })))
  runUntil(() => referee.shortfall() === undefined, minutes(3))

  const shortfall = referee.shortfall()
  if (shortfall !== undefined) referee.fail("all run", shortfall)
}
