// When the services that a client needs were down. A crash during such an outage says nothing about the client.

import { hours, type Instant, minutes, seconds } from "../../core/instant.ts"
import { dependenciesOf, isRunOnce } from "../../core/model/labels/values/dependencies.ts"
import type { Service } from "../../core/model/service.ts"
import { stackNameOf } from "../../core/model/stack.ts"
import type { Reader } from "../../core/store/reader.ts"
import { createdAt, updatedAt } from "../../core/store/steady-time.ts"
import { isReady } from "../../scheduler/condition/readiness.ts"
import { isDesiredRunning } from "../../scheduler/tasks.ts"
import { serviceNamed } from "../../scheduler/volumes/users.ts"
import { isOwnFailure, recordsOfService } from "../manager/history/records.ts"
import { callsOf } from "./calls.ts"
import { type ClusterFacts, clockStepsOf, isOutOfAction } from "./facts.ts"

/** How much earlier than the managers a client may notice that a service is down. */
export const notice_ms_max = minutes(1)

/** How long a server may take to accept connections after its task has become ready. */
const startUp_ms_max = seconds(5)

/** How far back crashes and outages are considered. */
export const window_ms = hours(1)

/** The most services that are examined for one client. */
const servers_max = 20

/** A period in which a service had no ready replica, in steady time. */
export interface Outage {
  readonly server: string
  readonly from: Instant
  /** Infinite while the outage lasts. */
  readonly until: Instant
}

/** The services in a client's `depends_on`, and those that it calls. */
export const serversOf = (reader: Reader, client: Service): ReadonlyArray<Service> => [
  ...dependenciesOf(client.Spec).flatMap(({ Service }) => serviceNamed(reader, Service) ?? []),
  ...callsOf(reader, client).map(({ service }) => service),
]

/**
 * The recent outages of the services that a client needs, directly or through others. A server that needs the client
 * itself is left out, because two such services would excuse each other's crashes.
 */
export function outagesOfServers(facts: ClusterFacts, client: Service): ReadonlyArray<Outage> {
  const reached = new Map([[client.ID, client]])
  const outages: Array<Outage> = []
  for (const service of reached.values()) {
    const servers = serversOf(facts.reader, service)
    if (servers.some(({ ID }) => ID === client.ID)) continue
    if (service !== client) outages.push(...outageOf(facts, service))
    for (const server of servers)
      if (!reached.has(server.ID) && reached.size <= servers_max) reached.set(server.ID, server)
  }
  return outages
}

/**
 * Whether all these crashes fall into one past outage of another service of the stack. A client may have its server's
 * address in a secret or in its image, where managers do not see it. A service that has last ended by a crash does not
 * count, because two crash loops would excuse each other.
 */
export function coincideWithOutage(facts: ClusterFacts, client: Service, times: ReadonlyArray<Instant>): boolean {
  const { reader } = facts
  const stack = stackNameOf(client.Spec)
  return (stack === undefined ? [] : reader.find("services", "stack", stack)).some((other) => {
    const last = recordsOfService(reader, other.Spec.Name, ["incidents", "rollouts"]).at(-1)?.Event
    if (other.ID === client.ID || last?.Kind !== "task" || isOwnFailure(last.Cause)) return false
    const past = outageOf(facts, other).filter(({ until }) => Number.isFinite(until))
    return times.every((at) => outageAt(past, at))
  })
}

export const outageAt = (outages: ReadonlyArray<Outage>, at: Instant): Outage | undefined =>
  outages.find(({ from, until }) => at >= from && at <= until)

/**
 * The time from the first recent loss of a server's task until its oldest present replica was ready. The history does
 * not say when earlier tasks became ready, so several outages count as one.
 */
function outageOf(facts: ClusterFacts, { ID, Spec, JobStatus }: Service): ReadonlyArray<Outage> {
  if (JobStatus || isRunOnce(Spec)) return []
  const { reader } = facts
  const wanted = reader.find("tasks", "service", ID).filter(isDesiredRunning)
  const ready = wanted.filter((task) => isReady(task) && !isOutOfAction(facts, task.NodeID ?? ""))
  const until = ready.reduce((first, task) => Math.min(first, updatedAt(task)), Number.POSITIVE_INFINITY)

  const now = facts.now - clockStepsOf(reader)
  const losses = recordsOfService(reader, Spec.Name, ["incidents", "rollouts"]).map(createdAt)
  const firstLoss = losses.find((at) => now - at < window_ms) ?? losses.at(-1)
  // Without a loss, a server is down from its creation until it first becomes ready.
  const from = firstLoss ?? wanted.reduce((first, task) => Math.min(first, createdAt(task)), Number.POSITIVE_INFINITY)
  return from < until ? [{ server: Spec.Name, from: from - notice_ms_max, until: until + startUp_ms_max }] : []
}
