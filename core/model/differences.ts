// Each deliberate difference from Docker's swarm that a stack's owner can notice. Code asks a `Policy` for the side to
// take. The tables in docs/reference/compatibility.md, and what a rehearsal says it leaves out, are generated from here.

import type { ServiceSpec } from "./service.ts"

export type Orchestrator = "drydock" | "swarm"

/** The orchestrators' names in messages. */
export const orchestratorNames: Readonly<Record<Orchestrator, string>> = { drydock: "Drydock", swarm: "Docker Swarm" }

export const areas = ["Availability", "Deploys and updates", "Scheduling", "Networking", "Membership"] as const

export interface Difference {
  readonly area: (typeof areas)[number]
  /** The situation. This and the next two fields are Markdown, with links relative to the manual's reference folder. */
  readonly when: string
  readonly drydock: string
  readonly swarm: string
  /** Whether a simulation of Docker's swarm takes Swarm's side. Otherwise it behaves like Drydock, or has no such thing. */
  readonly isSimulated: boolean
  /** Set if the difference is not simulated, and can change what happens to a stack. */
  readonly caveat?: {
    /** How a rehearsal's report names the situation. */
    readonly words: string
    /** Whether a service uses the feature. A report has the caveat only if one of its services does. */
    readonly concerns: (spec: ServiceSpec) => boolean
  }
}

/** The table of differences. Each key says what Drydock does. */
export const differences = {
  electsQuickly: {
    area: "Availability",
    when: "the leader fails",
    drydock:
      "replaced in [about a second](../internals/performance.md#compared-with-a-real-swarm), or [later on slow hosts](daemon-reference.md#large-clusters-and-slow-hosts)",
    swarm: "replaced after an election timeout of 10 to 20 s",
    isSimulated: true,
  },
  announcesStop: {
    area: "Availability",
    when: "a node's daemon is stopped",
    drydock: "a leader hands over first, and containers keep running",
    swarm: "a leader hands nothing over, and containers get their stop signal and 10 s to exit",
    isSimulated: true,
  },
  outlivesEngine: {
    area: "Availability",
    when: "a manager's engine stops or hangs",
    drydock: "the manager keeps running",
    swarm: "the manager is part of the engine",
    isSimulated: true,
  },
  usesPreVote: {
    area: "Availability",
    when: "a cut-off manager returns",
    drydock: "no election (pre-vote)",
    swarm: "may force an election",
    isSimulated: true,
  },
  redialsSilentLinks: {
    area: "Availability",
    when: "a cut of minutes ends",
    drydock: "managers dial each other again within seconds",
    swarm: "the cut-off manager can need a minute or two to return",
    isSimulated: false,
    caveat: { words: "a manager's return after a long cut", concerns: () => true },
  },
  executesOnce: {
    area: "Availability",
    when: "a request during a change of leader",
    drydock: "takes effect exactly once",
    swarm: "may report an error although it took effect",
    isSimulated: false,
    caveat: { words: "a request during a change of leader", concerns: () => true },
  },
  judgesSilenceByCause: {
    area: "Availability",
    when: "a node is marked `Down`",
    drydock: "[after 5 to 35 s, by cause](thresholds.md#when-a-node-is-down)",
    swarm: "after 15 s, or 30 s after an election",
    isSimulated: true,
  },
  adoptsTasks: {
    area: "Availability",
    when: "a `Down` node returns",
    drydock: "keeps tasks that found no other node",
    swarm: "all its tasks are replaced",
    isSimulated: true,
  },
  routesToLostTasks: {
    area: "Availability",
    when: "a node's daemon has died, and its containers still run",
    drydock:
      "they [get connections while no other task serves](../concepts/routing.md#when-only-a-daemon-or-an-engine-is-away)",
    swarm: "they get none",
    isSimulated: true,
  },
  withdrawsDownNodes: {
    area: "Availability",
    when: "a node is `Down` because it has lost only its managers",
    drydock: "its tasks get connections only while no other task serves",
    swarm: "its tasks keep their share, because nodes learn routes from each other",
    isSimulated: false,
  },
  listsWhatRuns: {
    area: "Availability",
    when: "a task's node is `Down`",
    drydock: "`drydock service ls` does not count it. The API has Docker's counts, and adds `LostTasks`",
    swarm: "it counts as running",
    isSimulated: true,
  },
  allowsLiveRestore: {
    area: "Availability",
    when: "`live-restore`",
    drydock: "supported",
    swarm: "refused in swarm mode",
    isSimulated: false,
  },

  honoursComposeKeys: {
    area: "Deploys and updates",
    when: "`depends_on`, hooks, checks, schedules and [other keys](compose.md)",
    drydock: "honoured",
    swarm:
      "`docker stack deploy` refuses hooks and the long form of `depends_on`, and ignores the short form and Drydock's labels",
    isSimulated: true,
  },
  recordsReleases: {
    area: "Deploys and updates",
    when: "a stack's history",
    drydock: "keeps [releases](release-reference.md) to roll back to",
    swarm: "only each service's previous spec",
    isSimulated: true,
  },
  deploysAtomically: {
    area: "Deploys and updates",
    when: "one service of a deploy is refused",
    drydock: "nothing changes",
    swarm: "some others are already updated",
    isSimulated: true,
  },
  skipsUnchangedServices: {
    area: "Deploys and updates",
    when: "a deploy is repeated",
    drydock: "a broken update stays paused, and a completed job does not run again",
    swarm: "a paused update stops one more replica, and jobs run again",
    isSimulated: true,
  },
  keepsUpdateStatus: {
    area: "Deploys and updates",
    when: "a running update is requested again",
    drydock: "keeps its status",
    swarm: "loses its status, and is no longer rolled back",
    isSimulated: true,
  },
  guardsRollbackFiles: {
    area: "Deploys and updates",
    when: "a secret or config of the previous spec is removed",
    drydock:
      "[refused during the update](release-reference.md#change-a-secret-or-config), and afterwards the rollback is",
    swarm: "a rollback starts tasks that fail",
    isSimulated: true,
  },
  forgetsRemovedNetworks: {
    area: "Deploys and updates",
    when: "a deploy right after `stack rm`",
    drydock: "works",
    swarm:
      "fails with `network … not found` while an old task is stopping on that manager. On other nodes, new tasks wait for the old ones",
    isSimulated: true,
  },
  unlistsLostTasks: {
    area: "Deploys and updates",
    when: "`docker stack rm --detach=false` while a node is `Down`",
    drydock: "ends, because a list by label alone leaves out that node's tasks of removed services",
    swarm: "waits for the node, unless another task of the stack ends meanwhile",
    isSimulated: true,
  },
  pullsBeforeStop: {
    area: "Deploys and updates",
    when: "an update's image",
    drydock: "is [pulled before the old task stops](release-reference.md#an-image-that-cannot-be-pulled)",
    swarm: "the old task stops even if the pull fails",
    isSimulated: true,
  },
  updatesSlotsInOrder: {
    area: "Deploys and updates",
    when: "the order of an update",
    drydock: "by slot",
    swarm: "random",
    isSimulated: true,
  },
  waitsForAllOldTasks: {
    area: "Deploys and updates",
    when: "a second deploy while a replica is still stopping",
    drydock: "the newest task waits for it",
    swarm: "starts beside it, even with `stop-first`",
    isSimulated: true,
  },
  waitsForGracePeriod: {
    area: "Deploys and updates",
    when: "a replica needs over a minute to stop",
    drydock: "its replacement waits for the `stop_grace_period`",
    swarm: "its replacement starts after a minute, even with `stop-first`",
    isSimulated: true,
  },
  dropsUnstartedTasks: {
    area: "Deploys and updates",
    when: "a task is replaced before it has started",
    drydock: "it ends at once",
    swarm: "it ends after 2 s",
    isSimulated: true,
  },
  reactsToFailuresAtOnce: {
    area: "Deploys and updates",
    when: "a task of an update's last batch fails",
    drydock: "the update pauses or rolls back at once",
    swarm: "only after the batch's old tasks have stopped, and its delay",
    isSimulated: true,
  },
  keepsOneServingTask: {
    area: "Deploys and updates",
    when: "the new task of a `start-first` update does not come up",
    drydock: "the old one runs on",
    swarm: "the old one stops once the update is repeated or has continued to its end",
    isSimulated: true,
  },
  sharesReplacements: {
    area: "Deploys and updates",
    when: "an old task is lost while its `start-first` replacement starts",
    drydock: "that is its only replacement",
    swarm: "it gets a second one, until the update ends",
    isSimulated: true,
  },
  leavesNoSurplus: {
    area: "Deploys and updates",
    when: "a `start-first` update meets another one, or a restart",
    drydock: "one task of each slot remains",
    swarm: "rarely, two remain. Meanwhile, one or two more containers may run than in a simulation",
    isSimulated: false,
  },
  followsReplacements: {
    area: "Deploys and updates",
    when: "a new task's node is lost before the task runs",
    drydock: "the update goes on with its replacement",
    swarm: "the update waits until the node returns, or the leader changes",
    isSimulated: true,
  },
  resumesUpdates: {
    area: "Deploys and updates",
    when: "a new leader during an update",
    drydock: "keeps the update's delay and parallelism",
    swarm: "starts the next tasks at once",
    isSimulated: true,
  },
  excusesMoves: {
    area: "Deploys and updates",
    when: "a drain during an update",
    drydock: "the update goes on, and judges the task's replacement",
    swarm: "the stopped task counts as a failure",
    isSimulated: true,
  },
  acceptsOneShots: {
    area: "Deploys and updates",
    when: "a new task exits with 0, and is not to be restarted",
    drydock: "the update goes on",
    swarm: "it counts as a failure",
    isSimulated: true,
  },
  asksNodes: {
    area: "Deploys and updates",
    when: "a new task has survived its monitor period",
    drydock: "[once its node confirms that](release-reference.md#when-a-task-has-survived)",
    swarm: "if no failure was reported",
    isSimulated: true,
  },

  knowsVolumes: {
    area: "Scheduling",
    when: "a task's local volume",
    drydock: "attracts the next task, and [can move with it](volumes.md#keep-a-service-with-its-data)",
    swarm: "is ignored, and stays behind",
    isSimulated: true,
  },
  guardsStackData: {
    area: "Scheduling",
    when: "a volume has an owner, or a service is a known database",
    drydock: "the task [stays with its data](volumes.md#keep-a-service-with-its-data), and gets no second server",
    swarm: "the task may start on an empty volume, or beside another server",
    isSimulated: true,
  },
  reservesCapacity: {
    area: "Scheduling",
    when: "a replica with data restarts, or its node is away",
    drydock:
      "its [reservations and host ports stay its own](volumes.md#reserved-capacity-beside-the-data), and replicas without data are evicted for it",
    swarm: "any task may take them",
    isSimulated: true,
  },
  waitsForOldWriter: {
    area: "Scheduling",
    when: "a task's predecessor still writes to its volume",
    drydock:
      "the task waits, [also after `docker restart`](second-writers.md#restart-or-stop-a-container) if the volume is protected",
    swarm: "both run, unless an update waits for its first minute",
    isSimulated: true,
  },
  breaksTiesInTurn: {
    area: "Scheduling",
    when: "several nodes are equally loaded",
    drydock: "they take turns",
    swarm: "a random one gets the task, and mostly the same",
    isSimulated: true,
  },
  avoidsOverdueNodes: {
    area: "Scheduling",
    when: "a node has missed a heartbeat",
    drydock: "gets new tasks only if no other can",
    swarm: "gets them until it is `Down`",
    isSimulated: true,
  },
  awaitsNodes: {
    area: "Scheduling",
    when: "new tasks right after an election",
    drydock: "[wait until the nodes have registered](thresholds.md#cluster-size-and-elections), for 5 s at most",
    swarm: "go to the nodes that register first",
    isSimulated: true,
  },
  drainsStartFirst: {
    area: "Scheduling",
    when: "a drain of a `start-first` service",
    drydock: "[starts the replacements first](../guides/maintenance.md#drain-a-node)",
    swarm: "stops the tasks first",
    isSimulated: true,
  },
  drainsKeepMajority: {
    area: "Scheduling",
    when: "a drain of a node with several replicas",
    drydock: "[leaves a majority serving](../guides/maintenance.md#drain-a-node)",
    swarm: "stops them all at once",
    isSimulated: true,
  },
  keepsSpread: {
    area: "Scheduling",
    when: "scaling down",
    drydock: "keeps the spread of `placement.preferences`, after it has removed the replicas that do not run",
    swarm: "ignores the preferences",
    isSimulated: true,
  },
  givesUpJobs: {
    area: "Scheduling",
    when: "a job keeps failing",
    drydock: "stops as its restart policy says",
    swarm: "never stops if it has several tasks, or is global and has `max_attempts`",
    isSimulated: true,
  },
  runsJobsOnReturningNodes: {
    area: "Scheduling",
    when: "a node was drained or paused when a global job started",
    drydock: "runs the job once it is active",
    swarm: "only when the job changes",
    isSimulated: false,
    caveat: {
      words: "a node that was drained when a global job started",
      concerns: ({ Mode }) => Mode?.GlobalJob !== undefined,
    },
  },
  handlesChangesAtOnce: {
    area: "Scheduling",
    when: "changes",
    drydock: "handled at once",
    swarm: "batched for 50 ms",
    isSimulated: false,
  },

  resolvesIdleServices: {
    area: "Networking",
    when: "the name of a service without a healthy task",
    drydock: "resolves to its virtual IP",
    swarm: "does not resolve, so nginx exits with `host not found in upstream`",
    isSimulated: true,
  },
  routesToLastTask: {
    area: "Networking",
    when: "a service's last task is unhealthy or unreachable",
    drydock: "it still gets connections",
    swarm: "it gets none",
    isSimulated: true,
  },
  probesNodes: {
    area: "Networking",
    when: "a lost node gets no new connections",
    drydock: "after 2 to 3 s",
    swarm: "after 5 to 15 s",
    isSimulated: true,
  },
  drainsConnections: {
    area: "Networking",
    when: "a task's stop signal",
    drydock:
      "[once no node sends it connections](../concepts/routing.md#when-a-task-stops); in a simulation, after 2 s",
    swarm: "after 2 s",
    isSimulated: false,
  },
  answersEmptyTaskLists: {
    area: "Networking",
    when: "`tasks.NAME` of a service without tasks",
    drydock: "[fails on the node](networking.md#dns-names); in a project, the answer is empty",
    swarm: "is sent to the external DNS server",
    isSimulated: false,
  },
  keepsSourceAddress: {
    area: "Networking",
    when: "the source address behind a published port",
    drydock: "the client's",
    swarm: "one of the ingress network",
    isSimulated: false,
    caveat: {
      words: "a service that reads its clients' addresses",
      concerns: ({ EndpointSpec }) => EndpointSpec?.Ports?.some(({ PublishMode }) => PublishMode !== "host") === true,
    },
  },
  needsTwoPorts: {
    area: "Networking",
    when: "ports between nodes",
    drydock: "[two](../guides/connecting.md#ports-to-open)",
    swarm: "also TCP and UDP 7946, and ESP for encryption",
    isSimulated: false,
  },
  encryptsWithTls: {
    area: "Networking",
    when: "encrypted networks",
    drydock: "TLS between daemons",
    swarm: "IPsec",
    isSimulated: false,
  },
  balancesWithNftables: {
    area: "Networking",
    when: "virtual IPs",
    drydock: "nftables",
    swarm: "IPVS",
    isSimulated: false,
  },
  findsFreePool: {
    area: "Networking",
    when: "the default address pool",
    drydock: "[a free /14](networking.md#subnets)",
    swarm: "10.0.0.0/8",
    isSimulated: false,
  },
  namesFullNetworks: {
    area: "Networking",
    when: "a network has no free subnet or address",
    drydock: "the task names the network",
    swarm: "no message",
    isSimulated: false,
  },
  usesFirstSubnet: {
    area: "Networking",
    when: "an overlay with two IPv4 subnets",
    drydock: "uses the first, reserves the second",
    swarm: "uses both",
    isSimulated: false,
  },
  showsEmptyVip: {
    area: "Networking",
    when: "a missing `VIP` in `docker network inspect --verbose`",
    drydock: "empty",
    swarm: "`<nil>` before Docker 29",
    isSimulated: false,
  },
  keepsOwnEndpoint: {
    area: "Networking",
    when: "`docker network disconnect --force` of the node's own endpoint, such as `ingress-endpoint`",
    drydock: "succeeds, but the endpoint stays while the node is on the network",
    swarm: "removes it, even if tasks use the network",
    isSimulated: false,
  },

  isActiveAfterBoot: {
    area: "Membership",
    when: "a host restarts",
    drydock: "`active` at once",
    swarm: "`pending` until it reaches a manager",
    isSimulated: false,
  },
  announcesLeave: {
    area: "Membership",
    when: "a worker runs `swarm leave`",
    drydock: "`Down` at once",
    swarm: "after 14 s",
    isSimulated: false,
  },
  leavesRaft: {
    area: "Membership",
    when: "`docker swarm leave --force` on a manager",
    drydock: "hands over, and waits up to 8 s to leave Raft; otherwise removed once there is a quorum",
    swarm: "stays an unreachable member until demoted",
    isSimulated: false,
  },
  renewsOwnCertificate: {
    area: "Membership",
    when: "a manager's certificate has expired",
    drydock: "it signs a new one",
    swarm: "needs `--force-new-cluster`",
    isSimulated: false,
  },
  keepsUnlockKey: {
    area: "Membership",
    when: "`--force-new-cluster` with autolock",
    drydock: "keeps the key",
    swarm: "reports a locked swarm, and leaves it",
    isSimulated: false,
  },
  redirectsWorkers: {
    area: "Membership",
    when: "all managers that a worker knew are now workers",
    drydock: "they redirect it, unless all have left",
    swarm: "it must join again",
    isSimulated: false,
  },
  findsFormerManagerLate: {
    area: "Membership",
    when: "one of them is a manager again",
    drydock: "found after a minute",
    swarm: "found at once",
    isSimulated: false,
  },
  dialsAdvertisedAddress: {
    area: "Membership",
    when: "a worker joins a manager on another host that advertises 127.0.0.1",
    drydock: "the join fails",
    swarm: "it works, through the address that `swarm join` was given",
    isSimulated: true,
  },
} as const satisfies Record<string, Difference>

type Rows = typeof differences

/** The rows that code can ask about. */
export type SimulatedDifference = {
  [Key in keyof Rows]: Rows[Key]["isSimulated"] extends true ? Key : never
}[keyof Rows]
