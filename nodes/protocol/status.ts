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

/**
 * The response to GET /drydock/status, which the terminal shows: the cluster as one manager knows it, and the hosts as
 * the simulation does.
 */
export interface ClusterStatus {
  /** The cluster's clock (virtual in simulation), milliseconds since the epoch. */
  readonly now: Instant
  readonly simulation?: SimulationView
  /** The outages of nodes that run in containers. The client adds this. */
  readonly containers?: HostOutages
  readonly managers: ReadonlyArray<ManagerView>
  /** Simulation only: the messages in flight between the managers, in the order of their arrival. */
  readonly messages?: ReadonlyArray<MessageView>
  /** With `?said=1`: the last votes and entries between managers, newest last. A real manager knows only its own. */
  readonly said?: ReadonlyArray<SaidView>
  readonly nodes: ReadonlyArray<Node>
  readonly services: ReadonlyArray<Service>
  readonly tasks: ReadonlyArray<Task>
  /** The homes and moves of volumes. A large cluster shows only some. */
  readonly volumes?: ReadonlyArray<ShownVolume>
  /** The kept releases of all stacks. */
  readonly releases?: ReadonlyArray<ReleaseView>
  /** By the ID of their spec: the images of running tasks that are older than their service's spec. */
  readonly earlierImages?: Readonly<Record<string, string>>
  /** What is wrong, root causes first. */
  readonly problems: ReadonlyArray<Problem>
  /** The latest events, newest last. */
  readonly events: ReadonlyArray<StatusEvent>
  /** The latest events of the replicated history, with their causes, newest last. */
  readonly history?: ReadonlyArray<ShownEvent>
  /** The log index up to which the responding manager had applied its log. */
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

/** The part of the status that only a simulation knows. */
export interface SimulationView extends HostOutages {
  readonly seed: string
  /** What is simulated. */
  readonly orchestrator?: Orchestrator
  /** The speed of virtual time. 0 means that the simulation is paused. */
  readonly speed: number
  readonly started: Instant
  /** The number of events that have happened in the simulation. */
  readonly event?: number
  /** The simulation is replayed from a recording, so nothing can be done in it. */
  readonly recorded?: true
  /** What the simulation has assumed or changed for its user. Only the simulation's own screen gets these notes. */
  readonly notes?: ReadonlyArray<string>
  /** Hosts that run and belong to no swarm, where there are any. */
  readonly outside?: ReadonlyArray<string>
}

export interface HostOutages {
  /** Hosts without power, whether the swarm has noticed or not. */
  readonly down?: ReadonlyArray<string>
  /** Hosts that reach no other host. */
  readonly isolated?: ReadonlyArray<string>
  /** Hosts that are not `isolated`, but are cut off from a leader that has its quorum. */
  readonly cutFromLeader?: ReadonlyArray<string>
}

export interface ManagerView {
  /** Host name. */
  readonly name: string
  readonly nodeId: string
  readonly running: boolean
  /** Where the manager's Engine API listens, such as "tcp://127.0.0.1:2375". */
  readonly host?: string
  readonly role: "leader" | "candidate" | "follower" | "pre-candidate" | "stopped"
  readonly term: number
  readonly vote: number
  readonly commit: number
  readonly applied: number
  readonly lastIndex: number
  /**
   * The manager is on another host, so only its name and its role are known. If its leader was asked, `lastIndex` (what
   * it has confirmed) is known too.
   */
  readonly partial?: true
  /** The node IDs of the voters in its Raft configuration. Absent while it knows none. */
  readonly voters?: ReadonlyArray<string>
  /** Why the manager does not do its part although it runs. Only a simulation knows that a manager is frozen. */
  readonly fault?: "frozen" | "disk full"
  /** What is wrong with its disk. This is known also without a quorum. */
  readonly disk?: DiskReport
  /** While it leads: what it knows of each other member. */
  readonly followers?: ReadonlyArray<FollowerView>
  /** The last entries of its log, newest last. */
  readonly log?: ReadonlyArray<LogEntryView>
  /**
   * The time until the manager stands for election or, if it leads, sends its next heartbeat. `of_ms` is the longest
   * that this time can be.
   */
  readonly timer?: { readonly left_ms: Millis; readonly of_ms: Millis }
  /** While it stands for election: how many votes it has, and needs. */
  readonly votes?: { readonly granted: number; readonly needed: number }
  /** What the manager has sent since its process began. */
  readonly sent?: SentView
  /** Simulation only: the managers to or from which no message passes at this moment. */
  readonly cutFrom?: ReadonlyArray<string>
}

/** Counts of sent messages. `entries` counts the entries that the appends carried. */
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
  /** When it arrives, unless it is lost on the way. */
  readonly arrivesAt: Instant
  readonly type: string
  readonly term?: number
  /** The message's contents other than its type and term, as text. */
  readonly text: string
}

/** A message of Raft that was sent. */
export interface SaidView {
  /** The message's number, counted from the start of the process that reports it. */
  readonly number: number
  readonly from: string
  readonly to: string
  readonly type: string
  readonly term: number
  /** The terms of the entries that it carries. */
  readonly entries: ReadonlyArray<number>
  readonly isRefusal: boolean
  /** Simulation only: the message is lost at a cut link. */
  readonly isLost?: boolean
}

/** What a leader knows of a member. `id` is its Raft ID; `match` the last index that it has confirmed. */
export interface FollowerView {
  readonly id: number
  readonly match: number
  readonly silent_ms: Millis
  /** The number of append messages on their way to the member. */
  readonly inflight: number
}

export interface LogEntryView {
  readonly index: number
  readonly term: number
  /** The entry's kind. "empty" is the entry with which a leader begins its term. */
  readonly kind: "command" | "configuration" | "empty"
  readonly bytes: number
  /** What the entry is about, in a few words: "network left", "vote.1 running". */
  readonly text?: string
  /** What the entry does, in more words than `text`: "update service web", "web.1 running on worker2". */
  readonly summary?: string
}

/** An event as one line of text. If it came from the log, `index` is its log index. */
export interface StatusEvent {
  readonly at: Instant
  readonly index?: number
  readonly kind: "raft" | "node" | "service" | "task" | "network" | "machine"
  readonly text: string
  /**
   * What the text says, for code that decides by it. Absent in the library's
   * `cluster.events`.
   */
  readonly facts?: EventFacts
}

/** The facts of an event. Empty for an event that is only meant to be read. */
export interface EventFacts {
  /** The name of the task, node or host that the event happened to. */
  readonly name?: string
  /** The service, if the event is about a task. */
  readonly service?: string
  /** What a task or a node has become. */
  readonly state?: TaskState | Node["Status"]["State"]
  /** What was done to a simulated host, its engine or a link. */
  readonly fault?: "crash" | "stop" | "remove" | "isolate" | "cut"
}
