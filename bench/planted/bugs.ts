/** One wrong edit of a file. */
export interface PlantedBug {
  readonly name: string
  /** A GitHub issue or pull request about this kind of mistake in another implementation. */
  readonly report?: string
  readonly file: string
  /** Occurs exactly once in the file. */
  readonly right: string
  readonly wrong: string
}

/** Mistakes of the kinds that Raft implementations have made. Their files are in raft/. */
export const plantedBugs: ReadonlyArray<PlantedBug> = [
  // Elections
  {
    name: "a vote is forgotten in a restart",
    report: "wenweihu86/raft-java#57",
    file: "start.ts",
    right: "vote: hardState.vote,",
    wrong: "vote: none,",
  },
  {
    name: "a vote is saved only with a new term",
    file: "outbox.ts",
    right: " || vote !== before.vote",
    wrong: "",
  },
  {
    name: "a vote is granted before it is saved",
    file: "algorithm.ts",
    right: 'sendAfterSave(from, { type: "vote-reply", term: state.term',
    wrong: 'send(from, { type: "vote-reply", term: state.term',
  },
  {
    name: "a candidate that steps down forgets its vote",
    report: "microsoft/CCF#5891",
    file: "roles.ts",
    right: "if (term > state.term) state.vote",
    wrong: 'if (term > state.term || state.role === "candidate") state.vote',
  },
  {
    name: "votes of an older term count",
    report: "ktoso/akka-raft#46",
    file: "algorithm.ts",
    right: "if (message.term < state.term) {",
    wrong: 'if (message.term < state.term && message.type !== "vote-reply") {',
  },
  {
    name: "a repeated vote counts twice",
    report: "ktoso/akka-raft#45",
    file: "algorithm.ts",
    right: "|| votes.has(from)) return\n  votes.set(from, reply.granted)",
    wrong: ") return\n  votes.set([from, ...voters(state)].find((id) => !votes.has(id)), reply.granted)",
  },
  {
    name: "a longer log wins against a later term",
    file: "log/log.ts",
    right: "(lastTerm === this.lastTerm && lastIndex >= this.lastIndex)",
    wrong: "lastIndex >= this.lastIndex",
  },
  {
    name: "a handover skips the comparison of logs",
    file: "algorithm.ts",
    right: "canVote && state.log.isUpToDate(request.lastIndex, request.lastTerm)",
    wrong: "canVote && (request.transfer || state.log.isUpToDate(request.lastIndex, request.lastTerm))",
  },
  {
    name: "half of the voters are a majority",
    report: "btmorr/leifdb#73",
    file: "quorum/majority.ts",
    right: "Math.floor(size / 2) + 1",
    wrong: "Math.ceil(size / 2)",
  },
  // Liveness
  {
    name: "a leader without a quorum stays",
    report: "databendlabs/openraft#2080",
    file: "algorithm.ts",
    right: "state.behaviour.checkQuorum && !isQuorumActive(state)",
    wrong: "false",
  },
  {
    name: "a member that hears its leader still votes",
    report: "Hoverbear/old-raft-rs#27",
    file: "algorithm.ts",
    right: "if (protects && inLease(state)) return false",
    wrong: "",
  },
  {
    name: "a refused pre-vote does not teach its term",
    report: "databendlabs/databend#20085",
    file: "algorithm.ts",
    right: '(type === "pre-vote-reply" && message.granted)',
    wrong: 'type === "pre-vote-reply"',
  },
  {
    name: "any pre-vote resets the election timer",
    file: "algorithm.ts",
    right: "const term = granted ? request.term : state.term",
    wrong: "const term = granted ? request.term : state.term\n  resetElectionTimer(state)",
  },
  {
    name: "an old leader is not told of a newer term",
    report: "redpanda-data/redpanda#31547",
    file: "algorithm.ts",
    right: 'outbox.sendAfterSave(from, { type: "heartbeat-reply", term, round: 0 })',
    wrong: "return",
  },
  {
    name: "a failed handover never ends",
    file: "algorithm.ts",
    right: "if (givenUp) state.transfer = undefined",
    wrong: "",
  },
  {
    name: "a lost append is not sent again",
    file: "algorithm.ts",
    right: "else if (progress.match < state.log.lastIndex) sendAppend(state, from, progress)",
    wrong: "",
  },
  // Replication
  {
    name: "entries of older terms commit by count",
    report: "nats-io/nats-server#7955",
    file: "algorithm.ts",
    right: " || log.term(index) !== term",
    wrong: "",
  },
  {
    name: "a follower commits beyond the append",
    report: "atomix/copycat#265",
    file: "algorithm.ts",
    right: "Math.min(commit, last)",
    wrong: "Math.min(commit, log.lastIndex)",
  },
  {
    name: "a follower acknowledges its whole log",
    report: "ravendb/ravendb#9330",
    file: "algorithm.ts",
    right: "accept(state, from, last)",
    wrong: "accept(state, from, log.lastIndex)",
  },
  {
    name: "a late append truncates the log",
    report: "lerna-stack/akka-entity-replication#151",
    file: "log/log.ts",
    right: "if (term === entry.term) continue",
    wrong: "if (term === entry.term && entry.index <= this.#commit) continue",
  },
  {
    name: "acknowledgements of an older term count",
    file: "algorithm.ts",
    right: "if (message.term < state.term) {",
    wrong: 'if (message.term < state.term && message.type !== "append-reply") {',
  },
  {
    name: "a heartbeat commits what was only sent",
    report: "atomix/copycat#110",
    file: "replication.ts",
    right: "Math.min(progress.match, state.log.commit)",
    wrong: "Math.min(progress.next - 1, state.log.commit)",
  },
  {
    name: "a leader counts its unsaved entries",
    file: "algorithm.ts",
    right: "own.match = state.log.durable",
    wrong: "own.match = state.log.lastIndex",
  },
  {
    name: "a save counts for entries that replaced its own",
    file: "log/durability.ts",
    right: "for (const save of this.#pending) save.valid = Math.min(save.valid, from - 1)",
    wrong: "",
  },
  {
    name: "a term is not saved again after a failed save",
    file: "outbox.ts",
    right: "this.#hardStateLost = true",
    wrong: "",
  },
  {
    name: "an overwritten proposal counts as committed",
    file: "proposals.ts",
    right: 'range.term === term ? "committed" : "lost"',
    wrong: '"committed"',
  },
  // Reads
  {
    name: "a new leader reads at its old commit index",
    report: "etcd-io/etcd#7331",
    file: "read-index.ts",
    right: "Math.max(state.log.commit, state.termStart, atLeast)",
    wrong: "Math.max(state.log.commit, atLeast)",
  },
  {
    name: "an earlier heartbeat confirms a read",
    report: "etcd-io/etcd#20418",
    file: "read-index.ts",
    right: "round: state.round + 1",
    wrong: "round: state.round",
  },
  {
    name: "the numbers of reads repeat after a restart",
    file: "start.ts",
    right: "new ReadIndexQueue(firstRequest)",
    wrong: "new ReadIndexQueue(0)",
  },
  // Snapshots
  {
    name: "a compacted log has the last term 0",
    report: "eBay/NuRaft#668",
    file: "log/log.ts",
    right: "this.#entries.last?.term ?? this.#snapshot?.term ?? 0",
    wrong: "this.#entries.last?.term ?? 0",
  },
  {
    name: "a snapshot is skipped if the log is as long",
    report: "RedisLabs/raft#49",
    file: "snapshot/receive.ts",
    right: "log.matches(index, term)",
    wrong: "index <= log.lastIndex",
  },
  {
    name: "a lost snapshot is not sent again",
    file: "snapshot/send.ts",
    right: "sending.goBack(state.now, state.timing)",
    wrong: "false",
  },
  {
    name: "a snapshot has the newest members",
    report: "canonical/raft#250",
    file: "snapshot/compaction.ts",
    right: "log.configurations.at(index)",
    wrong: "log.configurations.latest",
  },
  {
    name: "an installed snapshot leaves the old members",
    report: "scylladb/scylladb#9551",
    file: "snapshot/receive.ts",
    right: "state.configuration = state.log.configurations.latest",
    wrong: "",
  },
  // Membership
  {
    name: "two changes run at once",
    file: "confchange/propose-change.ts",
    right: "log.configurations.latestIndex > log.commit || configuration.joint",
    wrong: "configuration.joint",
  },
  {
    name: "a new leader changes members before it commits",
    report: "AxonIQ/axon-server-se#120",
    file: "confchange/propose-change.ts",
    right: 'if (log.commit < state.termStart) return "nothing of this term is committed yet"',
    wrong: "",
  },
  {
    name: "a truncated change stays in force",
    report: "camunda/camunda#57393",
    file: "log/log.ts",
    right: "this.configurations.truncate(from)",
    wrong: "",
  },
  {
    name: "a joint election ignores the old voters",
    file: "quorum/configuration.ts",
    right: 'if (!this.joint || result === "lost") return result',
    wrong: "return result",
  },
  {
    name: "a joint commit ignores the old voters",
    file: "quorum/configuration.ts",
    right: "Math.min(index, majorityIndex(this.outgoing, progress))",
    wrong: "index",
  },
  {
    name: "learners confirm reads",
    file: "quorum/configuration.ts",
    right: "majorityValue(this.voters, known, select)",
    wrong: "majorityValue(this.members, known, select)",
  },
  {
    name: "a voter whose demotion is uncommitted never campaigns",
    file: "roles.ts",
    right: "return configurations.latestIndex > commit && configurations.at(commit).isVoter(id)",
    wrong: "return false",
  },
]
