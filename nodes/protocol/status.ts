import type { Instant, Millis } from "../../core/instant.ts"
import type { Orchestrator } from "../../core/model/differences.ts"
import type { DiskReport, Node } from "../../core/model/node.ts"
import type { Service } from "../../core/model/service.ts"
import type { Release } from "../../core/model/stack.ts"
import type { Task, TaskState } from "../../core/model/task.ts"
import type { ShownVolume } from "../../scheduler/volumes/view.ts"
import type { ShownEvent } from "./history.ts"
import type { Problem } from "./problem.ts"
import type { ClusterUsage } from "./usage.ts"

/** What GET /drydock/status answers and the terminal shows: the cluster as one manager knows it, and the hosts as the simulation does. */
export interface ClusterStatus {
  /** The cluster's clock (virtual in simulation), milliseconds since the epoch. */
  readonly now: Instant
  readonly simulation?: SimulationView
  /** Of nodes in containers. The client adds it. */
  readonly containers?: HostOutages
  readonly managers: ReadonlyArray<ManagerView>
  /** Simulation only: what the managers have on its way to each other, the first to arrive first. */
  readonly messages?: ReadonlyArray<MessageView>
  /** With `?said=1`: the last votes and entries between managers, newest last. A real manager knows only its own. */
  readonly said?: ReadonlyArray<SaidView>
  readonly nodes: ReadonlyArray<Node>
  readonly services: ReadonlyArray<Service>
  readonly tasks: ReadonlyArray<Task>
  /** The homes and moves of volumes; of a large cluster only some. */
  readonly volumes?: ReadonlyArray<ShownVolume>
  /** The kept releases of all stacks. Absent before release 0.6.0. */
  readonly releases?: ReadonlyArray<ReleaseView>
  /** By the ID of their spec: the images of running tasks that are older than their service's spec. */
  readonly earlierImages?: Readonly<Record<string, string>>
  /** What is wrong, root causes first. Absent before release 0.7.0. */
  readonly problems?: ReadonlyArray<Problem>
  /** Newest last. */
  readonly events: ReadonlyArray<StatusEvent>
  /** The latest events of the replicated history, with their causes, newest last. Absent before release 0.4.0. */
  readonly history?: ReadonlyArray<ShownEvent>
  /** The log index up to which this was applied where it was asked. */
  readonly index: number
  /** With `?usage=1`: the CPU and memory in use on each node. A simulation's past has none. */
  readonly usage?: ClusterUsage
}

export interface ReleaseView extends Release {
  readonly Stack: string
  readonly At: string
}

/** The hosts that the user has crashed or cut off. Undefined where that cannot be done. */
export const hostOutagesOf = (status: ClusterStatus): HostOutages | undefined => status.simulation ?? status.containers

/** What only a simulation can tell. */
export interface SimulationView extends HostOutages {
  readonly seed: string
  /** What is simulated. Absent before 0.12.0. */
  readonly orchestrator?: Orchestrator
  /** 0: it is paused. */
  readonly speed: number
  readonly started: Instant
  /** How many events have happened in it. */
  readonly event?: number
  /** Replayed from a recording: nothing can be done in it. */
  readonly recorded?: true
  /** What the simulation has assumed or changed for its user. Only its own screen gets these. */
  readonly notes?: ReadonlyArray<string>
  /** Hosts that run and belong to no swarm, where there are any. */
  readonly outside?: ReadonlyArray<string>
}

export interface HostOutages {
  /** Hosts without power, whether the swarm has noticed or not. */
  readonly down?: ReadonlyArray<string>
  /** Hosts that reach no other host. */
  readonly isolated?: ReadonlyArray<string>
  /** Other hosts that are cut off from a leader that has its quorum. */
  readonly cutFromLeader?: ReadonlyArray<string>
}

export interface ManagerView {
  /** Host name. */
  readonly name: string
  readonly nodeId: string
  readonly running: boolean
  /** Where its Engine API listens, "tcp://127.0.0.1:2375". */
  readonly host?: string
  readonly role: "leader" | "candidate" | "follower" | "pre-candidate" | "stopped"
  readonly term: number
  readonly vote: number
  readonly commit: number
  readonly applied: number
  readonly lastIndex: number
  /** Nothing but its name, its role and, where its leader was asked, `lastIndex` (what it has confirmed) is known: it is another host. */
  readonly partial?: true
  /** The node IDs of the voters in its Raft configuration. Absent while it knows none, and before release 0.6.0. */
  readonly voters?: ReadonlyArray<string>
  /** Why it runs, but does not do its part. Only a simulation knows that a manager is frozen. */
  readonly fault?: "frozen" | "disk full"
  /** What is wrong with its disk. This is known also without a quorum. */
  readonly disk?: DiskReport
  /** While it leads: what it knows of each other member. */
  readonly followers?: ReadonlyArray<FollowerView>
  /** The last entries of its log, newest last. */
  readonly log?: ReadonlyArray<LogEntryView>
  /** Until it stands for election, or as a leader next says that it is alive; `of_ms` is the longest that this can be. */
  readonly timer?: { readonly left_ms: Millis; readonly of_ms: Millis }
  /** While it stands for election: how many votes it has, and needs. */
  readonly votes?: { readonly granted: number; readonly needed: number }
  /** What it has sent since its process began. */
  readonly sent?: SentView
  /** Simulation only: the managers that nothing passes to, or from, at this moment. */
  readonly cutFrom?: ReadonlyArray<string>
}

/** Counts of messages; entries are what appends carried. */
export interface SentView {
  readonly appends: number
  readonly entries: number
  readonly heartbeats: number
  readonly snapshots: number
}

/** A message between managers that has not arrived. */
export interface MessageView {
  readonly from: string
  readonly to: string
  readonly sentAt: Instant
  /** Unless it is lost on the way. */
  readonly arrivesAt: Instant
  readonly type: string
  readonly term?: number
  /** What else it says. */
  readonly text: string
}

/** A message of Raft that was sent. */
export interface SaidView {
  /** Counts from the start of the process that tells of it. */
  readonly number: number
  readonly from: string
  readonly to: string
  readonly type: string
  readonly term: number
  /** The terms of the entries that it carries. */
  readonly entries: ReadonlyArray<number>
  readonly isRefusal: boolean
  /** Simulation only: it ends at a cut. */
  readonly isLost?: boolean
}

/** What a leader knows of a member. `id` is its Raft ID; `match` the last index that it has confirmed. */
export interface FollowerView {
  readonly id: number
  readonly match: number
  readonly silent_ms: Millis
  /** Append messages on their way to it. */
  readonly inflight: number
}

export interface LogEntryView {
  readonly index: number
  readonly term: number
  /** "empty": with which a leader begins its term. */
  readonly kind: "command" | "configuration" | "empty"
  readonly bytes: number
  /** What it is about: "network left", "vote.1 running". */
  readonly text?: string
  /** What it does, at more length: "update service web", "web.1 running on worker2". */
  readonly summary?: string
}

/** One line: what happened, at which log index where it came from the log. */
export interface StatusEvent {
  readonly at: Instant
  readonly index?: number
  readonly kind: "raft" | "node" | "service" | "task" | "network" | "machine"
  readonly text: string
  /** What the text says, for code that decides by it. Absent before release 0.5.0, and in the library's `cluster.events`. */
  readonly facts?: EventFacts
}

/** Empty for an event that is only there to be read. */
export interface EventFacts {
  /** The task, node or host that it happened to. */
  readonly name?: string
  /** Of a task. */
  readonly service?: string
  /** What a task or a node has become. */
  readonly state?: TaskState | Node["Status"]["State"]
  /** What was done to a simulated host, its engine or a link. */
  readonly fault?: "crash" | "stop" | "remove" | "isolate" | "cut"
}
