/*
 * Drains the nodes of a healthy cluster in turn, and judges that by the containers. It asks none of the product's rules.
 *
 * - majority: a drain stops a replica only if no more than a minority is down afterwards, or `parallelism` replicas.
 * - drain ends: a node is empty soon if its replicas are replaced, and a little after five minutes if they are not.
 * - apart: a member with a volume does not move beside another while an active node has none.
 */

import { type Instant, type Millis, minutes, seconds } from "../../../core/instant.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { Random } from "../../../core/random.ts"
import { perform } from "../../../sim/actions/table.ts"
import { OrchestrationViolation } from "../../../sim/chaos/cluster/observation.ts"
import type { RunUntil } from "../../../sim/chaos/property/target.ts"
import type { Cluster } from "../../../sim/cluster/cluster.ts"
import { listRunning, type Running } from "../writers/containers.ts"

/** The time for which the manual lets a drain wait, less the difference between two leaders' clocks. */
const wait_ms = minutes(5) - seconds(5)

interface ReplicaSet {
  readonly name: string
  readonly replicas: number
  readonly parallelism: number
  readonly hasVolumes: boolean
  /** Whether its replicas take some seconds to become healthy. */
  readonly hasCheck: boolean
}

function specOf({ name, replicas, parallelism, hasVolumes, hasCheck }: ReplicaSet): ServiceSpec {
  const Mounts = [{ Type: "volume", Source: `${name}_{{.Task.Slot}}`, Target: "/data" } as const]
  const Healthcheck = { Test: ["CMD", "true"], Interval: 4e9 }
  const sleeper = { Image: "alpine:3", Args: ["sleep", "infinity"], Init: true }
  return {
    Name: name,
    TaskTemplate: { ContainerSpec: { ...sleeper, ...(hasVolumes && { Mounts }), ...(hasCheck && { Healthcheck }) } },
    Mode: { Replicated: { Replicas: replicas } },
    UpdateConfig: { Parallelism: parallelism, MaxFailureRatio: 0, Order: "stop-first" },
  }
}

const drawSets = (random: Random): ReadonlyArray<ReplicaSet> =>
  [true, false].map((hasVolumes) => ({
    name: hasVolumes ? "patched_members" : "patched_web",
    replicas: random.pick(hasVolumes ? [2, 3, 3, 5] : [2, 3, 4, 7]) ?? 3,
    parallelism: random.pick([1, 1, 1, 2]) ?? 1,
    hasVolumes,
    hasCheck: random.chance(0.5),
  }))

const slotOf = ({ container }: Running): string =>
  container.Request.labels["com.docker.swarm.task.name"]?.split(".")[1] ?? ""

/** Adds two replicated services, drains the nodes, and removes the services again. Throws the first violation. */
export function patchEachNode(cluster: Cluster, seed: number, runUntil: RunUntil): void {
  const random = new Random(`patch day ${seed}`)
  const day = new PatchDay(cluster, drawSets(random), runUntil)
  const hosts = random.shuffled(cluster.world.hosts.map(({ name }) => name))
  day.begin()
  for (const [index, host] of hosts.entries())
    day.drain(random.chance(0.3) ? hosts.slice(index, index + 2) : [host], random.chance(0.3))
  if (random.chance(0.2)) day.drain(hosts, random.chance(0.5))
  day.end()
}

class PatchDay {
  readonly #cluster: Cluster
  readonly #sets: ReadonlyArray<ReplicaSet>
  readonly #runUntil: RunUntil

  constructor(cluster: Cluster, sets: ReadonlyArray<ReplicaSet>, runUntil: RunUntil) {
    this.#cluster = cluster
    this.#sets = sets
    this.#runUntil = runUntil
  }

  begin(): void {
    for (const set of this.#sets) perform(this.#cluster, { do: "create-service", spec: specOf(set) })
    this.#awaitAll()
  }

  end(): void {
    for (const { name } of this.#sets) perform(this.#cluster, { do: "remove-service", service: name })
  }

  /** Drains these hosts at once, and makes them active again. With `changesLeader`, another leader ends the drain. */
  drain(hosts: ReadonlyArray<string>, changesLeader: boolean): void {
    const { world } = this.#cluster
    const since = world.now
    const before = this.#sets.map((set) => this.#serving(set))
    const isReplaced = hosts.length < world.hosts.length
    // A member may stay with its data if no node is left to copy that to.
    const leaving = this.#sets.filter(({ hasVolumes }) => isReplaced || !hasVolumes)
    const isEmpty = (): boolean =>
      leaving.every((set) => this.#serving(set).every(({ host }) => !hosts.includes(host.name)))
    const runFor = (span: Millis, isOver: () => boolean): boolean =>
      this.#runUntil(() => {
        for (const set of this.#sets) this.#checkMajority(set, hosts, since)
        return isOver()
      }, span)

    for (const host of hosts) perform(this.#cluster, { do: "drain", host })
    if (changesLeader) {
      runFor(seconds(2), () => false)
      perform(this.#cluster, { do: "transfer" })
    }
    if (!runFor(isReplaced ? minutes(2) : minutes(5.5), isEmpty))
      this.#fail("drain ends", `replicas still run on ${hosts.join(" and ")} after ${world.now - since} ms`)

    if (isReplaced) this.#awaitAll()
    for (const [index, set] of this.#sets.entries())
      if (isReplaced && set.hasVolumes) this.#checkApart(set, hosts, before[index] ?? [])
    for (const host of hosts) perform(this.#cluster, { do: "activate", host })
    this.#awaitAll()
  }

  #checkMajority(set: ReplicaSet, hosts: ReadonlyArray<string>, since: Instant): void {
    const serving = new Set(this.#serving(set).map(slotOf)).size
    const isKept = 2 * serving > set.replicas || set.replicas - serving <= set.parallelism
    if (!isKept && this.#cluster.world.now - since < wait_ms)
      this.#fail(
        "majority",
        `${serving} of ${set.replicas} of ${set.name} serve in the drain of ${hosts.join(" and ")}`,
      )
  }

  #checkApart(set: ReplicaSet, drained: ReadonlyArray<string>, before: ReadonlyArray<Running>): void {
    const members = this.#serving(set)
    const free = this.#cluster.world.hosts.find(
      (host) => !drained.includes(host.name) && members.every((member) => member.host !== host),
    )
    const moved = members.filter((member) =>
      before.some((old) => slotOf(old) === slotOf(member) && old.host !== member.host),
    )
    const crowded = moved.find((member) => members.some((other) => other !== member && other.host === member.host))
    if (free && crowded)
      this.#fail("apart", `${crowded.container.Name} has moved beside another member, although ${free.name} has none`)
  }

  /** Waits until every replica serves, and the managers know it. */
  #awaitAll(): void {
    const lacking = () => this.#sets.find((set) => this.#serving(set).length !== set.replicas)
    this.#runUntil(() => lacking() === undefined, minutes(3))
    const set = lacking()
    if (set) this.#fail("all run", `${set.name} has ${this.#serving(set).length} of ${set.replicas} replicas`)
    this.#runUntil(() => false, seconds(3))
  }

  #serving({ name }: ReplicaSet): ReadonlyArray<Running> {
    return listRunning(this.#cluster.world).filter(
      ({ service, container }) => service === name && (container.State.Health ?? "healthy") === "healthy",
    )
  }

  #fail(checker: string, what: string): never {
    throw new OrchestrationViolation(checker, this.#cluster.world.now, what)
  }
}
