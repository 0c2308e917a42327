import { minutes } from "../../../core/instant.ts"
import { limits } from "../../../core/limits.ts"
import { Random } from "../../../core/random.ts"
import type { Choice } from "../../../sim/actions/cluster-row.ts"
import { nth } from "../../../sim/actions/cluster-row.ts"
import { type Action, perform } from "../../../sim/actions/table.ts"
import { OrchestrationViolation } from "../../../sim/chaos/cluster/observation.ts"
import { type Operations, weightedKinds } from "../../../sim/chaos/cluster/operation.ts"
import {
  type ReleasePlan,
  type ReleaseRun,
  type ReleaseSuite,
  releaseSuite,
} from "../../../sim/chaos/cluster/release-suite.ts"
import type { Check } from "../../../sim/chaos/property/check.ts"
import type { ClusterRun, RunUntil } from "../../../sim/chaos/property/target.ts"
import type { Cluster } from "../../../sim/cluster/cluster.ts"
import { type RegistryCondition, registryConditions } from "../../../sim/docker/engine/images/registry-condition.ts"
import type { Host } from "../../../sim/world/host.ts"
import type { World } from "../../../sim/world/world.ts"
import { buildVersion } from "./builds.ts"
import { LayersKept } from "./layers-kept.ts"
import { Uploader } from "./uploader.ts"

type Count = "built" | "patched" | "released"

/** The suite of uploads, patches, releases and clean-up under faults. No committed release may lack a layer. */
export const shippingSuite: ReleaseSuite<Count> = releaseSuite({
  script: "chaos shipping",
  draw: drawPlan,
  counts: ["built", "patched", "released"],
  prepare,
})

/** The number of image versions. It is small, so that an image is often uploaded again around its clean-up. */
const versions = 6

function operationsFor(uploader: Uploader, kept: LayersKept): Operations {
  const changeRole = ({ world, host }: Choice): Action => {
    kept.haveManagersChanged = true
    return { do: world.host(host)?.role === "manager" ? "demote" : "promote", host, at: "leader" }
  }
  return {
    deploy: { weight: 5, pick: ({ n }) => void uploader.deploy(n % versions) },
    "deploy a patch": { weight: 4, pick: ({ n }) => void uploader.deploy(n % versions, true) },
    "abandon an upload": { weight: 3, pick: ({ n, m }) => void uploader.abandonUpload(n % versions, m % 5) },
    "deploy during the upload": { weight: 3, pick: ({ n, m }) => void uploader.deployFirst(n % versions, m % 12) },
    "remove that stack": { weight: 2, pick: () => void uploader.request({ op: "service.remove", name: "first_web" }) },
    "roll back": { weight: 2, pick: () => void uploader.request({ op: "stack.rollback", name: "shop" }) },
    "remove the stack": { weight: 1, pick: () => void uploader.request({ op: "service.remove", name: "shop_web" }) },
    "crash a host": { weight: 2, pick: ({ host }) => ({ do: "crash", host }) },
    "crash the leader": { weight: 2, pick: () => ({ do: "crash", host: "leader" }) },
    "isolate a host": { weight: 2, pick: ({ host }) => ({ do: "isolate", host }) },
    "slow a disk": { weight: 2, pick: ({ host }) => ({ do: "disk", host, fault: { fsync_ms: 200 } }) },
    "fill a disk": { weight: 1, pick: ({ host }) => ({ do: "disk", host, fault: { full: true } }) },
    "disturb the network": { weight: 1, pick: () => ({ do: "network", loss: 0.1, duplication: 0.1 }) },
    "change a role": { weight: 1, pick: changeRole },
    recover: { weight: 7, pick: ({ world }) => repairs(world) },
  }
}

const setRegistry = (hosts: ReadonlyArray<Host>, condition: RegistryCondition = "working"): ReadonlyArray<Action> =>
  hosts.filter(({ running }) => running).map(({ name: host }) => ({ do: "registry", host, reachable: true, condition }))

const registryOperations = (uploader: Uploader): Operations => ({
  "change the registry": {
    weight: 4,
    pick: ({ world, n, m }) => setRegistry(world.hosts.slice(n % 3), nth(registryConditions, m)),
  },
  "deploy a pulled image": { weight: 4, pick: ({ n }) => void uploader.deployPulled(n % versions) },
  "roll back a pulled image": { weight: 1, pick: () => void uploader.request({ op: "stack.rollback", name: "hub" }) },
  "remove a pulled image": { weight: 1, pick: () => void uploader.request({ op: "service.remove", name: "hub_web" }) },
})

function repairs({ hosts }: World): ReadonlyArray<Action> {
  const actions: Array<Action> = [...setRegistry(hosts), { do: "heal" }, { do: "network", loss: 0, duplication: 0 }]
  for (const { name: host, running } of hosts) {
    actions.push({ do: "disk", host, fault: {} })
    if (!running) actions.push({ do: "start", host })
  }
  return actions
}

/** Draws a plan in whose middle nearly an hour passes, so that the first half's uploads expire during the second. */
function drawPlan(seed: number): ReleasePlan {
  const random = new Random(`shipping ${seed}`)
  const kinds = weightedKinds(operationsFor(new Uploader(), new LayersKept(new Map())))
  const half = () =>
    Array.from({ length: random.range(10, 20) }, () => ({
      act: { kind: random.pick(kinds) ?? "recover", n: random.int(1_000), m: random.int(1_000) },
      run_ms: random.range(0, random.pick([100, 500, 3_000, 40_000]) ?? 0),
    }))
  const pause = { act: { kind: "recover", n: 0, m: 0 }, run_ms: limits.uploadKept_ms - random.int(minutes(1)) }
  const registryKinds = weightedKinds(registryOperations(new Uploader()))
  const steps = [...half(), pause, ...half()].flatMap((step) => {
    const act = { kind: random.pick(registryKinds) ?? "recover", n: random.int(1_000), m: random.int(1_000) }
    return step !== pause && random.int(2) === 0 ? [{ act, run_ms: 0 }, step] : [step]
  })
  return { seed, steps }
}

function prepare(): ReleaseRun<Count> {
  const uploader = new Uploader()
  const kept = new LayersKept(uploader.builds)
  return {
    operations: { ...operationsFor(uploader, kept), ...registryOperations(uploader) },
    checkers: [],
    checks: [releasesHaveLayers(uploader, kept)],
    settle: (cluster, _, runUntil) => void settle(cluster, uploader, kept, runUntil),
    count: () => ({ built: uploader.builds.size, patched: uploader.rebuilt.right, released: kept.released.size }),
  }
}

/** Lets the clients proceed, and checks after every event that changes a store or a disk. */
const releasesHaveLayers = (uploader: Uploader, kept: LayersKept): Check<ClusterRun> => ({
  name: "releases have their layers",
  watch({ cluster }) {
    const seen: Array<readonly [index: number | undefined, chunks: number]> = []
    const event = (): string | undefined => {
      uploader.proceed(cluster)
      if (uploader.rebuilt.wrong.length > 0) return uploader.rebuilt.wrong[0]
      const { hosts } = cluster.world
      if (hosts.every((host, at) => seen[at]?.[0] === host.manager?.store.index && seen[at]?.[1] === host.chunks.size))
        return undefined
      for (const [at, host] of hosts.entries()) seen[at] = [host.manager?.store.index, host.chunks.size]
      return kept.check(cluster.world)
    }
    return { event }
  },
})

/**
 * Checks that, without faults, all managers catch up and a new image runs everywhere. After the stack's removal,
 * neither that image nor any chunk may be left.
 */
function settle(cluster: Cluster, uploader: Uploader, kept: LayersKept, runUntil: RunUntil): void {
  const { world } = cluster
  const expect = (checker: string, holds: (host: Host) => boolean, within = minutes(5)): void => {
    for (const end = world.now + within; world.now < end; runUntil(() => false, 5_000))
      if (uploader.isIdle && world.leader() !== undefined && world.hosts.every(holds)) return
    const names = world.hosts.filter((host) => !holds(host)).map(({ name }) => name)
    throw new OrchestrationViolation(checker, world.now, `not on ${names.join(", ")}`)
  }
  for (const action of repairs(world)) perform(cluster, action)
  // Requests that clients have given up may still arrive.
  runUntil(() => false, minutes(1))
  expect("managers catch up", (host) => host.role !== "manager" || kept.hasAll(host))
  expect("stalled pulls start again", isNotPulling)

  const deployUnder = (condition: RegistryCondition, version: number): string => {
    for (const action of setRegistry(world.hosts, condition)) perform(cluster, action)
    return uploader.deployPulled(version)
  }
  expect("an expired login blocks no public image", runs(deployUnder("expired", versions)))
  const stalled = deployUnder("stalled", versions + 1)
  expect("an update pulls", ({ engine }) => engine.pulling.includes(stalled))
  uploader.deployPulled(versions)
  expect("unwanted pulls end", isNotPulling)
  uploader.request({ op: "service.remove", name: "hub_web" })

  // The same deploy again has to end what an interrupted one has begun.
  const waiting = cluster.services().find(({ Spec }) => Spec.Name === "first_web")?.Spec.TaskTemplate
    .ContainerSpec?.Image
  const version = Array.from({ length: versions }, (_, at) => buildVersion(at).image.Name).indexOf(waiting ?? "")
  if (version >= 0) expect("a first deploy goes on", runs(uploader.deployFirst(version, Number.POSITIVE_INFINITY)))
  uploader.request({ op: "service.remove", name: "first_web" })

  const image = uploader.deploy(versions)
  expect("a new image runs", runs(image))
  uploader.request({ op: "service.remove", name: "shop_web" })
  expect("unused layers are deleted", ({ chunks }) => chunks.size === 0, limits.uploadKept_ms + minutes(5))
  expect("unused images are removed", ({ engine }) => engine.image(image) === undefined)
}

const isNotPulling = ({ engine }: Host): boolean => engine.pulling.length === 0

const runs =
  (image: string) =>
  ({ engine }: Host): boolean =>
    engine
      .containers()
      .some(({ State, Request }) => State.Status === "running" && Request.spec.ContainerSpec?.Image === image)
