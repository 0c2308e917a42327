import type { PlantedBug } from "./bugs.ts"

/** Mistakes outside Raft. Their files are named from the top folder. */
export const orchestratorBugs: ReadonlyArray<PlantedBug> = [
  // Scheduler
  {
    name: "tasks on a node that is down are not replaced",
    file: "scheduler/orchestrator/nodes.ts",
    right: ' || node.Status.State === "down" ||',
    wrong: " ||",
  },
  {
    name: "a drain moves no task",
    file: "scheduler/orchestrator/nodes.ts",
    right: ' || node.Spec.Availability === "drain"',
    wrong: "",
  },
  {
    name: "a paused node gets tasks",
    file: "scheduler/placement/node-info.ts",
    right: 'Availability === "active"',
    wrong: 'Availability !== "drain"',
  },
  {
    name: "a node that is down gets tasks",
    file: "scheduler/placement/node-info.ts",
    right: 'node?.Status.State === "ready" && node.Spec',
    wrong: "node?.Spec",
  },
  {
    name: "reserved CPUs are never released",
    file: "scheduler/placement/node-info.ts",
    right: "by * request.nanoCpus",
    wrong: "Math.max(0, by) * request.nanoCpus",
  },
  {
    name: "reserved CPUs are ignored",
    file: "scheduler/placement/filters.ts",
    right: "nanoCpus <= info.freeNanoCpus &&",
    wrong: "",
  },
  {
    name: "scaling down leaves one replica too many",
    file: "scheduler/orchestrator/modes.ts",
    right: ".slice(replicas)",
    wrong: ".slice(replicas + 1)",
  },
  {
    name: "scaling up reuses a slot that is taken",
    file: "scheduler/orchestrator/modes.ts",
    right: "while (taken.has(slot)) slot++",
    wrong: "",
  },
  {
    name: "a global service ignores changes of nodes",
    file: "scheduler/orchestrator/orchestrator.ts",
    right: "for (const service of this.#global) addNode(agenda, service, change.id)",
    wrong: "",
  },
  {
    name: "a new leader forgets restart delays",
    file: "scheduler/orchestrator/restart.ts",
    right: 'if (task.DesiredState === "ready") this.#resume(turn, task.ID)',
    wrong: "",
  },
  {
    name: "a restart has no delay",
    file: "scheduler/orchestrator/restart.ts",
    right: "drained ? 0 : restartDelayOf(specOf(turn.tx, old))",
    wrong: "0",
  },
  {
    name: "a returning node keeps tasks that were replaced",
    file: "scheduler/orchestrator/adoption.ts",
    right: "if (isDesiredRunning(other)) stopTask",
    wrong: "if (false) stopTask",
  },
  {
    name: "stop-first does not wait for the old task",
    file: "scheduler/orchestrator/starts.ts",
    right: "isOccupied(tx, start.slot) ?",
    wrong: "false ?",
  },
  {
    name: "an update replaces one task too many at once",
    file: "scheduler/orchestrator/update/service-update.ts",
    right: "active.length >= room",
    wrong: "active.length > room",
  },
  {
    name: "an update skips a slot",
    file: "scheduler/orchestrator/update/service-update.ts",
    right: "splice(0, started)",
    wrong: "splice(0, started + 1)",
  },
  {
    name: "start-first never stops the old task",
    file: "scheduler/orchestrator/update/slot-update.ts",
    right: 'update.startFirst && task.Status.State === "running"',
    wrong: "false",
  },
  {
    name: "a task with an equal spec is replaced",
    file: "scheduler/orchestrator/update/dirty.ts",
    right: "if (isEqualSpec(has, template)) return false",
    wrong: "if (isEqualSpec(has, template)) return true",
  },
  {
    name: "a start-first update stops first",
    file: "scheduler/orchestrator/update/service-update.ts",
    right: "      startFirst: this.#rollout.startFirst,",
    wrong: "startFirst: false,",
  },
  // Manager
  {
    name: "the leader ignores the timers of its loops",
    file: "nodes/manager/leader.ts",
    right: "const due = ",
    wrong: "const due = undefined; ",
  },
  {
    name: "a loop misses the writes of later loops",
    file: "scheduler/control-plane.ts",
    right: "missed.concat(tx.steps)",
    wrong: "[...tx.steps]",
  },
  // Dispatcher
  {
    name: "a new leader never gives up on an unheard node",
    file: "nodes/manager/dispatcher/dispatcher.ts",
    right: "this.#liveness.expect(now, ID)",
    wrong: "",
  },
  {
    name: "a stopped daemon is expected back for ever",
    file: "nodes/manager/dispatcher/liveness.ts",
    right: "this.#silence.set(nodeId, now + gracePeriodsStopped * this.period)",
    wrong: "this.#silence.clear(nodeId)",
  },
  {
    name: "heartbeats do not move the deadline",
    file: "nodes/manager/dispatcher/dispatcher.ts",
    right: "this.#liveness.heartbeat(now, session.nodeId)",
    wrong: "",
  },
  {
    name: "a node that was down stays down",
    file: "nodes/manager/dispatcher/node-records.ts",
    right: "if (error === undefined) return",
    wrong: 'if (error === undefined && node.Status.State !== "down") return',
  },
  {
    name: "a changed task is not sent to its node",
    file: "nodes/manager/dispatcher/assignments.ts",
    right: "assignedRevision(before) !== assignedRevision(after)",
    wrong: "false",
  },
  {
    name: "a new session trusts an outdated digest",
    file: "nodes/manager/dispatcher/assignments.ts",
    right: "digest !== undefined && digest ===",
    wrong: "digest !== undefined || digest ===",
  },
  {
    name: "a late report takes a task's state back",
    file: "nodes/manager/dispatcher/task-status.ts",
    right: "return step > 0",
    wrong: "return true",
  },
  // Agent
  {
    name: "an unhealthy container is left running",
    file: "nodes/agent/tasks.ts",
    right: "else controller.health(event)",
    wrong: 'else if (event.health !== "unhealthy") controller.health(event)',
  },
  {
    name: "statuses are dropped with their session",
    file: "nodes/agent/status-reporter.ts",
    right: "this.#nextAt = 0",
    wrong: "this.#nextAt = 0; this.#news.clear()",
  },
  {
    name: "a confirmation drops newer statuses too",
    file: "nodes/agent/status-reporter.ts",
    right: "if (this.#news.get(taskId) === status) ",
    wrong: "",
  },
  {
    name: "a lost batch of statuses is not sent again",
    file: "nodes/agent/status-reporter.ts",
    right: "batch.resendAt = now + batch.timeout",
    wrong: "batch.resendAt = now + 1e9",
  },
  {
    name: "a container's exit goes unnoticed",
    file: "nodes/agent/tasks.ts",
    right: "controller.exited(event, isEngineDown)",
    wrong: "return",
  },
  {
    name: "a task's new desired state is ignored",
    file: "nodes/agent/tasks.ts",
    right: "known.assign(assignment)",
    wrong: "",
  },
]
