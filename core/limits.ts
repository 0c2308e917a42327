/** The main limits of a cluster, with their reasons. Some limits on single fields are beside their types in model/. */
export const limits = {
  /** The longest name of a service. It is that of a DNS label, because service names become host names. */
  serviceNameLength: 63,
  /**
   * The most nodes that are not down. Further ones cannot join. Each has a link to every manager, and a manager's port
   * accepts about twice as many connections.
   */
  nodes: 4_000,
  /**
   * The most work that a manager does on one job before it looks at its timers and messages, as WorkMeter counts it:
   * about 10 ms.
   */
  workPerPortion: 4_000,
  /** The most tasks that the leader creates in one cycle. Requests wait meanwhile. */
  tasksMadePerCycle: 10_000,
  /**
   * The most task statuses, and the most registrations of nodes, that one cycle writes. Further ones wait for the next
   * cycle.
   */
  reportsPerCycle: 1_000,
  registrationsPerCycle: 100,
  /**
   * The most changes in one log entry, which is encoded, saved and applied in one piece. A cycle with more writes
   * several entries.
   */
  changesPerEntry: 500,
  /**
   * The size limit of one log entry, as sizeOf() counts it, and of what requests may write in one cycle. Further
   * requests wait for the next cycle, but a single request may write more. As JSON an entry may take six times as much,
   * which is still less than the 64 MiB that Raft takes.
   */
  entryBytes: 8 * 1024 * 1024,
  /** How long a task on a drained node waits for its own replacement, or for those of other replicas. It allows for a large pull. */
  drainHandover_ms: 300_000,
  /** How long `docker start` and `docker restart` wait for the next task of a replica. Many clients give up after a minute. */
  replicaStart_ms: 50_000,
  /** The most requests that wait for the leader's next cycle. Further ones are refused. */
  queuedRequests: 10_000,
  /** The most bytes of queued requests, which is about the size of a full store. A single request may be larger. */
  queuedRequestBytes: 512 * 1024 * 1024,
  /**
   * The limit on queued bytes while a manager's disk is slow, failing or full, because requests may then stay in memory
   * for long.
   */
  stalledRequestBytes: 64 * 1024 * 1024,
  /** The largest answer to another manager's request, as sizeOf() counts it. A link accepts 72 MiB. */
  forwardedAnswerBytes: 64 * 1024 * 1024,
  /**
   * The most bytes of requests in flight to the leader. More would only fill queues, and be sent again before they
   * arrive.
   */
  forwardedBytes: 8 * 1024 * 1024,
  /** Timeout of a request, including the commit and the wait for a leader. Swarm's is 20 s. */
  requestTimeout_ms: 20_000,
  /** How long the response to a forwarded request is kept, in case it is repeated. */
  requestRecord_ms: 60_000,
  /** How many removed nodes are remembered by their join request, so that a late copy of the request adds no node. */
  removedJoins: 100,
  /**
   * How many removed nodes are remembered, and refused by their ID. Once the list is full, a manager refuses every
   * worker that it does not know.
   */
  removedNodes: 1_000,
  /** How long requests wait for a leader before they fail. */
  leaderlessTimeout_ms: 10_000,
  /**
   * The size of the cluster's store, as sizeOf() counts it, at which requests that add to it are refused. A manager has
   * up to five times as much in memory: objects, log, snapshot, and the next snapshot.
   */
  storeBytes: 480 * 1024 * 1024,
  /** Extra room beyond `storeBytes` for small updates, so that a full cluster can still be operated. */
  storeReserveBytes: 8 * 1024 * 1024,
  /**
   * The largest backup, uncompressed. It is far above `storeBytes`, because JSON can be larger than what sizeOf()
   * counts.
   */
  backupBytes: 2_000 * 1024 * 1024,
  /** The largest body of an HTTP request. The largest config has 1000 KiB, and is sent in base 64. */
  requestBodyBytes: 16 * 1024 * 1024,
  /**
   * The largest archive, packed or unpacked, that a client sends to a simulated engine: an image, or a build context.
   */
  uploadBytes: 128 * 1024 * 1024,
  /** The largest spec, as JSON. Swarm's log accepts at most 1.5 MB. */
  specBytes: 2 * 1024 * 1024,
  /** The most events that are kept in memory for `docker events --since`. */
  rememberedEvents: 1_000,
  /** The most events in the replicated history, which take about 2 MB. */
  historyEvents: 5_000,
  /** The most history events per node and per service. A service's deploys and incidents count separately. */
  historyEventsPerGroup: 100,
  /**
   * The most history events kept per service for tasks that its own changes stopped. The limit is low, because the
   * deploy's event already explains them.
   */
  historyRolloutEvents: 30,
  /**
   * The most history events that one control cycle adds for the tasks of one service, and the most that it adds in all.
   * A task whose event is dropped still has its own cause.
   */
  historyEventsPerService: 20,
  historyEventsPerCycle: 1_000,
  /** How many specs of a service are kept for a rollback, the present one included. */
  revisions: 10,
  /** How many releases of a stack are kept for a rollback, the present one included. */
  releases: 10,
  /**
   * The largest release, as JSON. Its log entry has each spec up to five times, and is saved and applied in one piece.
   */
  releaseBytes: 4 * 1024 * 1024,
  /** The unit in which shipped images are hashed, stored and sent. Records depend on it, so it cannot change. */
  chunkBytes: 1024 * 1024,
  /** The largest gzipped chunk. Gzip makes random data slightly larger. */
  packedChunkBytes: 1040 * 1024,
  /** A shipped layer is smaller than this, so that its size fits into a tar header. */
  layerBytes: 8 * 1024 ** 3,
  /**
   * The most entries in the listing of a project's path, which the leader compares in one piece. Clients ship about
   * half as many.
   */
  listedFiles: 40_000,
  /** How long an uploaded image waits for its release. The other images of the project may still have to be built. */
  uploadKept_ms: 3_600_000,
  /** A release that waits for an upload fails if that makes no progress for this long. */
  uploadSilence_ms: 300_000,
  /**
   * The disk space that shipped layers leave free on a manager, or a quarter of a small disk. It holds a full store's
   * log, rows and two snapshots.
   */
  diskReserveBytes: 2 * 1024 ** 3,
  /**
   * The size limit of a page of a node's assignments, as sizeOf() counts it. A page is encoded in one step. A single
   * spec or config may be larger.
   */
  assignmentPageBytes: 1024 * 1024,
  /**
   * The most bytes of network records in a message without pages. A
   * link accepts six times as much.
   */
  unpagedBytes: 8 * 1024 * 1024,
  /** The most task statuses in one batch of an agent. */
  statusesPerBatch: 1_000,
  /**
   * The size limit of a batch of an agent's statuses, attachments or volume reports, as JSON: half of what a link
   * accepts.
   */
  reportBatchBytes: 512 * 1024,
  /** The most host ports that a task's status lists. Further ones are published all the same. */
  reportedPorts: 1_000,
  /** The most network digests in a node's registration. For further networks, the node gets all records. */
  networkDigestsPerNode: 4_000,
  /**
   * The most standalone containers on swarm networks per node and per message, and the most names of each container.
   */
  attachmentsPerNode: 1_000,
  attachmentsPerBatch: 100,
  namesPerAttachment: 30,
  /** The most reports about volumes in one message of an agent. */
  volumeReportsPerBatch: 300,
  /** The most bytes of inputs that a simulated session records in order to go back in time: about 150,000 requests. */
  rememberedInputBytes: 32 * 1024 * 1024,
  /**
   * The size of a simulated container's log, and of a task's, which is smaller because tasks are many. Each line counts
   * 32 extra bytes.
   */
  simulatedLogBytes: 10 * 1024 * 1024,
  simulatedTaskLogBytes: 512 * 1024,
  /** The most log bytes that an agent buffers for a slow reader, before it stops reading from the engine. */
  gatheredLogBytes: 256 * 1024,
  /** The most log bytes in one message, counting 128 bytes of overhead per line. */
  logBatchBytes: 128 * 1024,
  /** The most concurrent log readers, both of an agent and of a manager. */
  logReaders: 200,
  /** Swarm's limits for secrets and configs. */
  secretBytes: 500 * 1024,
  configBytes: 1000 * 1024,
} as const
