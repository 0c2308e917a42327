import { historyForStatus } from "../../nodes/manager/history/for-status.ts"
import { memberView } from "../../nodes/manager/member-status.ts"
import { withManagerStatus } from "../../nodes/manager/node-status.ts"
import { releasesForStatus } from "../../nodes/manager/stacks/status.ts"
import type { ClusterStatus, ManagerView } from "../../nodes/protocol/status.ts"
import { withoutCredentials } from "../../nodes/protocol/without-credentials.ts"
import { volumesForStatus } from "../../scheduler/volumes/view.ts"
import type { Host } from "../world/host.ts"
import type { World } from "../world/world.ts"
import { cutFromLeader } from "./convergence/hosts.ts"
import type { Journal } from "./journal.ts"
import { memberOf } from "./members.ts"
import { messagesOf } from "./messages.ts"
import { problemsOf } from "./problems.ts"

/** The parts of a status that a world does not know. */
export interface StatusExtra {
  readonly speed: number
  /** Where a host's API listens. */
  readonly hostOf: (host: Host) => string | undefined
  readonly recorded?: boolean
  readonly events_max?: number
}

const shownEvents = 100

/**
 * The status of a world: the cluster as one of its managers knows it, and every host's own state, which only a
 * simulation can know.
 */
export function statusOf(
  world: World,
  journal: Journal,
  from: Host | undefined,
  { speed, hostOf, recorded = false, events_max = shownEvents }: StatusExtra,
): ClusterStatus {
  const manager = from?.manager
  const store = manager?.store
  const outside = world.hosts.filter(({ running, role }) => running && role === undefined).map(({ name }) => name)

  const names = world.hosts.map(({ name }) => name)
  const down = world.hosts.filter(({ running }) => !running).map(({ name }) => name)
  const isolated = names.filter((a) => names.length > 1 && !names.some((b) => a !== b && world.network.connected(a, b)))
  const cut = cutFromLeader(world).filter((name) => !isolated.includes(name))

  return {
    now: world.now,
    simulation: {
      seed: world.seed,
      orchestrator: world.policy.orchestrator,
      speed,
      started: world.start,
      event: world.queue.processed,
      ...(recorded && { recorded }),
      ...(outside.length > 0 && { outside }),
      ...(down.length > 0 && { down }),
      ...(isolated.length > 0 && { isolated }),
      ...(cut.length > 0 && { cutFromLeader: cut }),
    },
    managers: world.managers.map((host) => managerView(world, host, hostOf(host))),
    messages: messagesOf(world),
    nodes: manager ? withManagerStatus(manager, manager.store.all("nodes")) : [],
    services: store ? Array.from(store.all("services"), withoutCredentials) : [],
    tasks: store ? [...store.all("tasks")] : [],
    ...(store && volumesForStatus(store)),
    ...(store && releasesForStatus(store)),
    problems: problemsOf(world, store),
    events: journal.events.slice(-events_max),
    history: store ? historyForStatus(store) : [],
    index: store?.index ?? 0,
  }
}

function managerView(world: World, host: Host, url: string | undefined): ManagerView {
  const { manager } = host
  const member = manager ? memberView(manager, world.now) : stopped
  return { ...memberOf(world, host), ...member, ...(url !== undefined && { host: url }) }
}

const stopped = { role: "stopped", term: 0, vote: 0, commit: 0, applied: 0, lastIndex: 0 } as const
