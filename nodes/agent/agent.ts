import { newId } from "../../core/id.ts"
import { earliest, type Instant, type Millis, minutes } from "../../core/instant.ts"
import type { VolumeOrder } from "../../core/model/data/volume-orders.ts"
import { announcedFeatures } from "../../core/model/features.ts"
import type { Network } from "../../core/model/network.ts"
import type { TaskStatus } from "../../core/model/task.ts"
import { isTerminal } from "../../core/model/task-state.ts"
import type { StateMachine, Wake } from "../../core/state-machine.ts"
import { type Policy, policies } from "../../core/store/policy.ts"
import type { EngineCommand, EngineEvent, EngineOp } from "../engine/engine.ts"
import type { NetworkView } from "../network/view.ts"
import type { AgentMessage, AssignmentMessage, DispatchMessage, ManagerRedirect } from "../protocol/dispatcher.ts"
import type { Peer } from "../protocol/peer.ts"
import { tasksDigest } from "../protocol/task-digest.ts"
import { AttachmentReporter } from "./attachment-reporter.ts"
import { ChangeDetector } from "./change-detector.ts"
import { EngineAvailability, oneLine } from "./engine-availability.ts"
import type { AgentInput, AgentOptions, AgentOutput } from "./io.ts"
import { LeaveNotice } from "./leave-notice.ts"
import { LogPublisher } from "./log-publisher.ts"
import { UnappliedChanges } from "./network-changes.ts"
import { NodeNetworks } from "./node-networks.ts"
import { type Demand, OpenPulls } from "./open-pulls.ts"
import { PageReader } from "./page-reader.ts"
import { RollCallAnswer } from "./roll-call.ts"
import { sendable } from "./sendable.ts"
import { serviceSpecOf } from "./service-spec.ts"
import { Session } from "./session.ts"
import { StatusReporter } from "./status-reporter.ts"
import type { Replica } from "./succession.ts"
import type { TaskController } from "./task-controller.ts"
import { Tasks } from "./tasks.ts"
import { type AgentTiming, defaultAgentTiming } from "./timing.ts"
import { VolumeController } from "./volumes/controller.ts"

export type { AgentInput, AgentOptions, AgentOutput }

/** An engine command that awaits its reply. Without a controller, the agent itself sent it. */
interface Asked {
  readonly op: EngineOp
  readonly controller: TaskController | undefined
}

/**
 * Runs on every node: receives assignments from the leader, carries them out with the node's engine, and reports task
 * statuses. It stores nothing: after a crash it gets its containers from the engine and its tasks from the leader.
 */
export class Agent implements StateMachine<AgentInput, AgentOutput> {
  readonly nodeId: string
  readonly #timing: AgentTiming
  readonly #confirmsNetworks: boolean
  readonly #policy: Policy
  readonly #connection: Session
  readonly #reports: StatusReporter
  readonly #logs: LogPublisher
  readonly #attachments: AttachmentReporter
  readonly #volumes: VolumeController | undefined
  readonly #tasks: Tasks
  readonly #asked = new Map<number, Asked>()
  readonly #pulls = new OpenPulls()
  readonly #engine = new EngineAvailability()
  #listAt: Instant | undefined
  #commands = 0
  #taken = 0
  #pages = new PageReader()
  /**
   * Why the last unsendable message was left out. Heartbeats report the reason only until `until`: an important message
   * is repeated, and would set it again.
   */
  #unsent: { readonly reason: string; readonly until: Instant } | undefined
  readonly #unapplied = new UnappliedChanges()
  #rollCall: RollCallAnswer | undefined
  #leaving: LeaveNotice | undefined
  readonly records: NodeNetworks
  readonly #news: ChangeDetector
  #now: Instant
  #wallOffset: Millis = 0
  #outputs: Array<AgentOutput> = []

  constructor(options: AgentOptions) {
    this.nodeId = options.nodeId
    this.#now = options.now
    this.#timing = options.timing ? { ...defaultAgentTiming, ...options.timing } : defaultAgentTiming
    this.#policy = options.policy ?? policies.drydock
    this.records = new NodeNetworks(undefined, this.#policy)

    this.#connection = new Session({ ...options, timing: this.#timing }, options.now)
    this.#news = new ChangeDetector(options.managers)
    this.#reports = new StatusReporter(this.#timing)
    this.#attachments = new AttachmentReporter(this.#timing)
    this.#logs = new LogPublisher({
      newLife: () => newId(options.random),
      command: (command) => this.#command(command, undefined),
      hasEngine: () => this.#engine.error === undefined,
      containerOf: (taskId) => this.#tasks.controllers.get(taskId)?.containerForLogs,
    })

    if (options.handlesVolumes) {
      this.#volumes = new VolumeController({
        nodeId: options.nodeId,
        command: (command) => this.#outputs.push({ type: "volume", command }),
        engine: (command) => this.#command(command, undefined),
        isActive: (taskId) => !isTerminal(this.#tasks.controllers.get(taskId)?.status.State ?? "remove"),
        serviceOf: (taskId) => {
          const assignment = this.#tasks.controllers.get(taskId)?.assignment
          return assignment && serviceSpecOf(assignment)
        },
        resume: (taskId) => this.#tasks.resume(taskId),
      })
    }

    this.#confirmsNetworks = options.confirmsNetworks ?? false
    this.#tasks = new Tasks({
      controller: {
        node: { id: options.nodeId, description: options.description },
        timing: this.#timing,
        policy: this.#policy,
        asksForDrain: this.#confirmsNetworks,
        volumes: this.#volumes,
      },
      reports: this.#reports,
      now: () => this.#now,
      wallOffset: () => this.#wallOffset,
      command: (command, controller) => this.#command(command, controller),
      output: (output) => this.#outputs.push(output),
    })
    this.#listAt = options.now
  }

  step(now: Instant, input: AgentInput | Wake): ReadonlyArray<AgentOutput> {
    this.#now = now
    const before = this.#connection.session

    if (input.type === "engine") this.#engineEvent(input.event)
    else if (input.type === "volume") this.#volumes?.handle(now, input.event)
    else if (input.type === "message") this.#receive(input.from, input.message)
    else if (input.type === "redirect") this.#follow(input.from, input.redirect)
    else if (input.type === "link-up") this.#connection.linkUp(now, input.manager)
    else if (input.type === "link-down") this.#connection.linkDown(now, input.manager)
    else if (input.type === "describe") this.#connection.describe(now, input.description, input.managers)
    else if (input.type === "attachments") this.#attachments.set(input.attachments)
    else if (input.type === "unreachable") this.#avoid(input.nodes)
    else if (input.type === "clone-refused") this.#connection.reportClone(input.clone)
    else if (input.type === "unsent") this.#leftOut(input.reason)
    else if (input.type === "problems") this.#connection.problems = input.problems
    else if (input.type === "answering") this.#connection.answering = input.nodes
    else if (input.type === "disk") this.#connection.disk = input.disk
    else if (input.type === "applied") this.#applied()
    else if (input.type === "leave") this.#leave()
    else if (input.type === "withdraw") {
      this.#tasks.withdraw()
      this.#volumes?.revise(this.#now)
    } else if (input.type === "address") this.#connection.address = input
    else if (input.type === "clock") {
      this.#wallOffset = input.wallOffset
      this.#connection.heartbeatSlack_ms = input.heartbeatSlack_ms ?? 0
    }

    this.#wakeUp()
    for (const command of this.#pulls.takeUnwanted(now)) this.#command({ op: "pull-stop", command }, undefined)
    if (this.#leaving === undefined) this.#flush(before)
    else this.#continueLeaving(this.#leaving)

    const outputs = this.#outputs
    this.#outputs = []
    return outputs
  }

  nextWake(): Instant | undefined {
    if (!this.#mayConnect) return this.#listAt
    const volumes = this.#volumes?.nextWake(this.#connection.session !== undefined && this.#leaving === undefined)
    const own = earliest(earliest(this.#listAt, volumes), earliest(this.#tasks.nextWake(), this.#pulls.nextWake()))
    if (this.#leaving !== undefined) return earliest(this.#leaving.nextWake(), own)
    const next = earliest(this.#connection.nextWake(), own)
    if (this.#connection.session === undefined) return next
    // Attachments wait for the first assignments (see #flush). Waking for them earlier would be a busy loop.
    const attachments = this.#taken > 0 ? this.#attachments.nextWake() : undefined
    const drains = earliest(this.#tasks.drains.nextWake(), this.#tasks.withdrawals.nextWake())
    const reports = earliest(this.#reports.nextWake(), earliest(attachments, drains))
    return earliest(next, earliest(reports, this.#logs.nextWake()))
  }

  /**
   * Whether the agent may connect to a manager. The agent needs the engine's container list to distinguish lost tasks
   * from running ones. If the engine is down, it connects anyway to report that, and ignores assignments, which the
   * leader resends.
   */
  get #mayConnect(): boolean {
    return this.#tasks.isListed || this.#engine.error !== undefined
  }

  get session(): Session["session"] {
    return this.#connection.session
  }

  /** The manager of the current session. */
  get manager(): string | undefined {
    return this.#connection.session?.manager
  }

  /** The local status of each task, for observers. */
  statuses(): ReadonlyMap<string, TaskStatus> {
    return new Map([...this.#tasks.controllers].map(([taskId, controller]) => [taskId, controller.status]))
  }

  /** Whether the agent has seen the task unhealthy, for observers. */
  isUnhealthy(taskId: string): boolean {
    return this.#tasks.controllers.get(taskId)?.isUnhealthy === true
  }

  /** The leader's latest orders for a volume. */
  readonly volumeOrders = (name: string): ReadonlyArray<VolumeOrder> => this.#volumes?.ordersFor(name) ?? []

  /** The name of a volume that a move has yet to take from this node, if there is one. */
  get leavingVolume(): string | undefined {
    return this.#volumes?.leavingVolume
  }

  /** Says that the user is removing a volume by name, or no longer is. */
  readonly expectRemoval = (name: string, isExpected: boolean): void => this.#volumes?.expectRemoval(name, isExpected)

  readonly followReplica = (containerId: string): (() => Replica) | undefined =>
    this.#tasks.followReplica(containerId, () => this.#connection.hasLeader)

  /** The swarm networks that this node is on: the ingress network, and those of its tasks. */
  networks(): ReadonlyArray<Network> {
    return this.records.networks
  }

  /**
   * The networks of this node's running tasks, which Docker's engine still lists after the swarm has removed them.
   * Empty under Drydock's policy.
   */
  engineNetworks(): ReadonlyArray<Network> {
    if (this.#policy.forgetsRemovedNetworks) return []
    const used = [...this.#tasks.controllers.values()].flatMap((task) => (task.mayWrite ? task.networks : []))
    return [...new Map(used.map((network) => [network.ID, network])).values()]
  }

  /** The view of the node's networks. From its first use on, the node indexes every endpoint of them. */
  get view(): NetworkView {
    return this.records.view
  }

  #wakeUp(): void {
    if (this.#listAt !== undefined && this.#now >= this.#listAt) {
      this.#listAt = undefined
      this.#command({ op: "list" }, undefined)
    }
    if (!this.#mayConnect) return
    if (this.#engine.error === undefined && this.#leaving === undefined) this.#connection.engineAnswers(this.#now)
    this.#tasks.wake()
    this.#volumes?.wake(this.#now)
    if (this.#leaving === undefined) this.#connection.wake(this.#now)
  }

  #leave(): void {
    if (this.#leaving !== undefined) return
    this.#leaving = new LeaveNotice(this.#now, this.#connection.managers, this.#connection.session?.manager)
    this.#volumes?.assign(this.#now, [])
    if (this.#tasks.isListed) this.#tasks.removeAll()
  }

  /** Continues leaving the swarm. Outputs `left` once all tasks are removed and the managers are notified. */
  #continueLeaving(leaving: LeaveNotice): void {
    const to = leaving.wake(this.#now)
    if (to !== undefined) this.#send(to, { type: "leave" })
    if (!this.#tasks.isListed || this.#tasks.controllers.size > 0) return
    if (leaving.end()) this.#outputs.push({ type: "left" })
  }

  #flush(before: Session["session"]): void {
    const session = this.#connection.session
    if (before !== undefined && before.id !== session?.id)
      this.#outputs.push({ type: "session-over", manager: before.manager, session: before.id })
    if (session !== undefined && before?.id !== session.id)
      this.#outputs.push({ type: "session", manager: session.manager, session: session.id })
    for (const news of this.#news.take(this.#connection)) this.#outputs.push(news)
    this.#answerRollCall()
    for (const { to, message } of this.#connection.take()) this.#send(to, this.#completed(message))
    if (session === undefined) return
    const { id, manager } = session
    this.#send(manager, this.#reports.take(this.#now, id, manager === this.nodeId))
    for (const message of this.#logs.take(this.#now)) this.#send(manager, message)
    // The first assignments list the attachments that the managers know. Without them, removals cannot be reported.
    if (this.#taken > 0) this.#reportAttachments(manager, id)
    this.#send(manager, this.#tasks.drains.take(this.#now, id))
    this.#send(manager, this.#tasks.withdrawals.take(this.#now, id))
    this.#send(manager, this.#volumes?.take(this.#now, id))
  }

  /**
   * Begins to answer a roll call. Before its first assignments, the agent has not compared its containers with its
   * tasks, so it ignores the call, which the leader repeats.
   */
  #beginRollCall(at: Instant): void {
    if (this.#rollCall || this.#taken === 0 || this.#engine.error !== undefined) return
    const { containerId } =
      [...this.#tasks.controllers.values()].findLast(({ status }) => status.State === "running") ?? {}
    const command =
      containerId === undefined ? undefined : this.#command({ op: "health", containerId, afterExits: true }, undefined)
    this.#rollCall = new RollCallAnswer(this.#now, at, command)
  }

  #answerRollCall(): void {
    if (this.#engine.error !== undefined) this.#rollCall = undefined
    if (!this.#rollCall?.isDue(this.#now, this.#reports)) return
    this.#connection.answerRollCall(this.#rollCall.at)
    this.#rollCall = undefined
  }

  #reportAttachments(manager: string, session: string): void {
    this.#send(manager, this.#attachments.take(this.#now, session, manager === this.nodeId))
    const refused = this.#attachments.takeRefused()
    if (refused.length > 0) this.#outputs.push({ type: "attachments-refused", refused })
  }

  #completed(message: AgentMessage): AgentMessage {
    if (message.type === "register") return this.#registration(message)
    if (message.type !== "heartbeat") return message
    if (this.#unsent && this.#unsent.until <= this.#now) this.#unsent = undefined
    const unsent = this.#reports.unsent ?? this.#attachments.unsent ?? this.#unsent?.reason
    return { ...message, ...this.#volumes?.marksForHeartbeat(), ...(unsent && { unsent: oneLine(unsent) }) }
  }

  /** Completes a registration with what this node has already, so that the leader need not send it again. */
  #registration(message: Extract<AgentMessage, { readonly type: "register" }>): AgentMessage {
    const tasks = [...this.#tasks.controllers.values()].flatMap(({ task, status }) =>
      task ? { task, state: status.State, volumes: status.Volumes } : [],
    )
    // A leader that was restored from a backup may lack a task's volumes or its prefetch result. The digest covers
    // neither, so none is sent if a task has one of them.
    const hasDigest =
      tasks.length > 0 && !tasks.some(({ task, state, volumes }) => volumes ?? (task.Prefetch && state === "running"))
    return {
      ...message,
      ...this.records.digests(),
      ...(hasDigest && { tasks: tasksDigest(tasks) }),
      ...(this.#policy.adoptsTasks && this.#tasks.offer()),
      ...(this.#volumes && { features: announcedFeatures }),
    }
  }

  #send(to: string, message: AgentMessage | undefined): void {
    if (message === undefined) return
    const messages = to === this.nodeId ? [message] : sendable(message, this.#leftOut)
    for (const message of messages) this.#outputs.push({ type: "send", to, message })
  }

  readonly #leftOut = (reason: string): void => {
    this.#unsent = { reason, until: this.#now + minutes(2) }
  }

  #receive(from: Peer, message: DispatchMessage): void {
    // Only managers may assign tasks.
    if (from.role !== "manager" || !this.#mayConnect) return
    if (this.#leaving !== undefined) {
      this.#leaving.receive(from.id, message)
      return
    }
    if (!this.#connection.hears(from.id, message)) return
    if (this.#connection.receive(this.#now, from.id, message)) {
      this.#taken = 0
      this.#pages = new PageReader()
      this.#rollCall = undefined
      this.#reports.restart()
      this.#logs.restart(this.#now)
      this.#volumes?.checkDisk(this.#now)
    }
    const session = this.#connection.session
    if (message.type === "assignments" && message.session === session?.id && this.#tasks.isListed)
      this.#take(session.manager, message)
    if (message.type === "heartbeat-ack" && message.session === session?.id) this.#volumes?.heartbeatAcknowledged()
    if (message.type === "roll-call" && message.session === session?.id) this.#beginRollCall(message.at)
    if (message.type === "statuses-ack" && message.session === session?.id) this.#reports.confirmed(message.batch)
    if (message.type === "attachments-ack" && message.session === session?.id) {
      this.#attachments.confirmed(message.batch)
      const { refused } = message
      if (refused.length > 0) this.#outputs.push({ type: "attachments-refused", refused })
    }
    if (message.type === "drained" && message.session === session?.id) this.#tasks.drained(message.tasks)
    if (message.type === "logs-end" || message.type === "log-ack") this.#logs.receive(this.#now, message)
    // Before the first assignments, a removed task cannot be distinguished from one that is not known yet.
    if (message.type === "logs") this.#logs.receive(this.#now, this.#taken > 0 ? message : { ...message, tasks: [] })
  }

  #follow(from: string, redirect: ManagerRedirect): void {
    const next = this.#connection.follow(this.#now, from, redirect)
    if (next !== undefined) this.#outputs.push({ type: "know", ...next })
  }

  /** Applies the next assignment message in sequence, or a newer complete one. Always acknowledges the last applied. */
  #take(manager: string, received: AssignmentMessage): void {
    const isNext = received.complete ? received.sequence > this.#taken : received.sequence === this.#taken + 1
    const message = isNext ? this.#pages.read(received) : undefined
    if (message) {
      this.#taken = message.sequence
      if (message.complete) this.#tasks.replaceAll(message)
      for (const taskId of message.remove) this.#tasks.remove(taskId)
      const { complete } = message
      const changes = this.records.take(message)
      if (changes) {
        if (complete) this.#attachments.restart(this.records.attachedOn(this.nodeId))
        this.#outputs.push({ type: "networks", changes, complete })
        if (this.#confirmsNetworks) this.#unapplied.add(message)
      }
      // The orders for volumes are applied before the tasks, because they may keep those tasks from starting.
      if (complete || message.volumes) this.#volumes?.assign(this.#now, message.volumes ?? [])
      for (const assignment of message.assign) {
        // While the engine is down, an order to stop a task that may be adopted is skipped. Nothing can be stopped now,
        // and when the engine returns, the leader may want the task after all.
        if (this.#engine.error === undefined || !this.#tasks.mayBeAdopted(assignment))
          this.#tasks.assign(assignment, complete)
      }
      if (complete || message.volumes) this.#tasks.reviewEnded()
    }
    this.#confirm(manager, received.session)
  }

  #confirm(to: string, session: string): void {
    const sequence = this.#taken
    const pages = this.#pages.count
    this.#send(to, {
      type: "assigned",
      session,
      sequence,
      ...(pages > 0 && { pages }),
      ...this.#unapplied.confirmation(session),
    })
  }

  #avoid(nodes: ReadonlyArray<string>): void {
    if (this.records.setUnreachable(nodes)) this.#outputs.push({ type: "unreachable", nodes })
  }

  #applied(): void {
    const done = this.#unapplied.applied()
    const session = this.#connection.session
    if (session !== undefined && done === session.id) this.#confirm(session.manager, session.id)
  }

  #command(command: EngineCommand, controller: TaskController | undefined): number {
    const number = ++this.#commands
    this.#asked.set(number, { op: command.op, controller })
    if (command.op === "pull") this.#pulls.begun(number, () => controller?.pullDemand ?? this.#demandFor(number))
    this.#outputs.push({ type: "command", number, command })
    return number
  }

  /**
   * Whether a pull that a prefetch or a volume's move has started is still needed. The pull of a move that has ended
   * counts as "replaced", because a failed move is tried again.
   */
  #demandFor(command: number): Demand {
    return this.#tasks.prefetches.demandFor(command) ?? (this.#volumes?.awaits(command) ? "wanted" : "replaced")
  }

  #engineEvent(event: EngineEvent): void {
    switch (event.type) {
      case "done":
      case "failed": {
        const asked = this.#asked.get(event.command)
        this.#asked.delete(event.command)
        this.#rollCall?.engineReplied(this.#now, event.command)
        this.#pulls.ended(event.command)
        if (this.#logs.done(this.#now, event) || this.#volumes?.engineReplied(event)) break
        if (asked !== undefined && !this.#tasks.prefetches.engineReplied(event)) this.#answered(asked, event)
        break
      }
      case "log":
        this.#logs.entries(event.command, event.entries)
        break
      case "volume":
        this.#tasks.volumeChanged(event)
        break
      case "out-of-memory":
        this.#tasks.ranOutOfMemory(event.containerId)
        break
      case "away":
      case "back":
        if (!this.#engine.heard(event)) break
        if (event.type === "back") this.#volumes?.checkDisk(this.#now)
        if (this.#engine.error !== undefined) this.#connection.engineLost(this.#now, this.#engine.error)
        this.#outputs.push({ type: "engine", error: this.#engine.error })
        break
      case "exited":
      case "vanished":
      case "revived":
      case "health":
        this.#tasks.containerChanged(event, this.#engine.error !== undefined)
    }
  }

  #answered(asked: Asked, event: Extract<EngineEvent, { readonly type: "done" | "failed" }>): void {
    const { controller, op } = asked
    if (controller === undefined) {
      if (op === "health") this.#tasks.trends.answered(this.#now, event)
      if (op !== "list") return
      if (event.type === "done" && event.reply.op === "list") {
        this.#tasks.listed(event.reply.containers)
        if (this.#leaving !== undefined) this.#tasks.removeAll()
      } else this.#listAt = this.#now + this.#timing.engineRetry
      return
    }
    this.#tasks.replied(controller, op, event)
  }
}
