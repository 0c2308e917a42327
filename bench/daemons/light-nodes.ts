import * as Effect from "effect/Effect"
import * as Scope from "effect/Scope"
import { earliest, toRfc3339 } from "../../core/instant.ts"
import { limits } from "../../core/limits.ts"
import { stateRank, type Task, type TaskState } from "../../core/model/task.ts"
import { Random } from "../../core/random.ts"
import { Session } from "../../nodes/agent/session.ts"
import { StatusReporter } from "../../nodes/agent/status-reporter.ts"
import { defaultAgentTiming } from "../../nodes/agent/timing.ts"
import { Alarm } from "../../nodes/daemon/driver/alarm.ts"
import { digestOf } from "../../nodes/network/digest.ts"
import { NetworkView } from "../../nodes/network/view.ts"
import type { AgentMessage, AssignmentMessage, DispatchMessage } from "../../nodes/protocol/dispatcher.ts"
import { tasksDigest } from "../../nodes/protocol/task-digest.ts"
import { type JoinResult, join } from "../../nodes/transport/join/join.ts"
import { type LiveLinks, makeLinks } from "../../nodes/transport/links/live-links.ts"
import { describeHost } from "../../sim/docker/engine/description.ts"
import { readWithoutRecords } from "./light-links.ts"

/** What all light nodes know of their networks. They are on the same ones, so one of them keeps the records. */
export class SharedView {
  #view = new NetworkView()
  #digests: Readonly<Record<string, string>> | undefined

  apply({ networks, complete, unchanged = [] }: AssignmentMessage): void {
    if (networks === undefined) return
    const replaced = complete ? Object.keys(this.digests).filter((id) => !unchanged.includes(id)) : []
    this.#view.apply({ ...networks, leave: [...replaced, ...networks.leave] })
    this.#digests = undefined
  }

  get digests(): Readonly<Record<string, string>> {
    this.#digests ??= Object.fromEntries([...this.#view.byNetwork()].map(([id, records]) => [id, digestOf(records)]))
    return this.#digests
  }
}

/** On a busy machine a join can time out, so it is retried. */
export const joinLightNode = (number: number, address: string, token: string): Promise<JoinResult> =>
  Effect.runPromise(
    Effect.retry(join({ addresses: [address], token, joinId: `attempt-of-light-node-${number}` }), { times: 5 }),
  )

/**
 * A worker as managers see it: a certificate, links over TLS, and the real agent's session and reports with
 * their retries. It has no engine, and reports that each task has reached its desired state at once.
 */
export class LightNode {
  /** Tasks that the leader has committed as running. */
  readonly running = new Set<string>()
  /** How many tasks it has started and how many sessions it has had, in this process. */
  readonly counts = { starts: 0, sessions: 0 }
  readonly #keepsView: boolean
  readonly #view: SharedView
  readonly #session: Session
  readonly #alarm = new Alarm(Date.now, () => this.#step(() => this.#session.wake(Date.now())))
  #isCutOff = false
  #links: LiveLinks | undefined
  /** The last assignments that it took in its session. */
  #sequence = 0
  readonly #reports = new StatusReporter(defaultAgentTiming)
  /** The last batch of reports that it sent. */
  #batch: Extract<AgentMessage, { readonly type: "statuses" }> | undefined
  readonly #tasks = new Map<string, Task>()

  private constructor(number: number, { identity, managers }: JoinResult, view: SharedView) {
    this.#keepsView = number === 0
    this.#view = view
    const addr = `192.168.${number >> 7}.${1 + (number & 127)}`
    const description = describeHost(`light${number}`)
    const random = new Random(`${identity.id} ${process.pid}`)
    const options = { nodeId: identity.id, addr, description, managers, random }
    this.#session = new Session({ ...options, timing: defaultAgentTiming }, Date.now())
  }

  static async start(number: number, joined: JoinResult, view: SharedView): Promise<LightNode> {
    const node = new LightNode(number, joined, view)
    const links = makeLinks({
      credentials: joined.credentials,
      removed: () => false,
      ...(!node.#keepsView && { read: readWithoutRecords }),
      handlers: {
        envelope: ({ id }, envelope) => {
          if (envelope.kind === "dispatch") node.#step(() => node.#receive(id, envelope.message))
        },
        up: () => {},
        down: ({ id }) => node.#step(() => node.#session.linkDown(Date.now(), id)),
        stream: (_from, _header, stream) => stream.destroy(),
      },
    })
    node.#links = await Effect.runPromise(Scope.provide(links, Scope.makeUnsafe()))
    for (const { nodeId, addr } of joined.managers) node.#links.setAddress(nodeId, addr)
    node.#links.standBy(joined.managers.map(({ nodeId }) => nodeId))
    node.#step(() => {})
    return node
  }

  /** The leader from which it has all its assignments. */
  get leader(): string | undefined {
    return this.#sequence > 0 ? this.#session.session?.manager : undefined
  }

  get links(): number {
    return this.#links?.peers().length ?? 0
  }

  /** Drops all messages, as if the network had failed. Its links stay open, so its return needs no TLS handshakes. */
  cutOff(): void {
    this.#isCutOff = true
    this.#sequence = 0
  }

  reconnect(): void {
    this.#isCutOff = false
  }

  /** What a real agent adds to its registration. */
  #known() {
    const tasks = Array.from(this.#tasks.values(), (task) => ({ task, state: reachedState(task) }))
    const networks = this.#view.digests
    return tasks.length === 0
      ? { networks }
      : { networks, tasks: tasksDigest(tasks), running: [...this.running].slice(0, limits.statusesPerBatch) }
  }

  #step(act: () => void): void {
    act()
    for (const { to, message } of this.#session.take())
      this.#send(to, message.type === "register" ? { ...message, ...this.#known() } : message)
    const { session } = this.#session
    const reports = session && this.#reports.take(Date.now(), session.id)
    if (session && reports?.type === "statuses") {
      this.#batch = reports
      this.#send(session.manager, reports)
    }
    this.#alarm.set(earliest(this.#session.nextWake(), session && this.#reports.nextWake()))
  }

  #receive(from: string, message: DispatchMessage): void {
    if (this.#isCutOff || !this.#session.hears(from, message)) return
    if (this.#session.receive(Date.now(), from, message)) {
      this.#sequence = 0
      this.#reports.restart()
      this.counts.sessions++
    }
    if (!("session" in message) || message.session !== this.#session.session?.id) return
    if (message.type === "assignments") this.#take(from, message)
    if (message.type !== "statuses-ack" || message.batch !== this.#batch?.batch) return
    this.#reports.confirmed(message.batch)
    for (const { taskId, status } of this.#batch.statuses) this.#committed(taskId, status.State)
  }

  #committed(taskId: string, state: TaskState): void {
    if (state !== "running") this.running.delete(taskId)
    else if (!this.running.has(taskId)) {
      this.running.add(taskId)
      this.counts.starts++
    }
  }

  #take(from: string, message: AssignmentMessage): void {
    const { session, sequence, assign, remove } = message
    this.#send(from, { type: "assigned", session, sequence })
    if (sequence <= this.#sequence) return
    this.#sequence = sequence
    if (this.#keepsView) this.#view.apply(message)
    if (message.complete && !message.keepsTasks) this.#tasks.clear()
    for (const taskId of remove) {
      this.#tasks.delete(taskId)
      this.running.delete(taskId)
    }
    const Timestamp = toRfc3339(Date.now())
    for (const { task } of assign) {
      this.#tasks.set(task.ID, task)
      const State = reachedState(task)
      if (stateRank(task.Status.State) >= stateRank(State)) this.#committed(task.ID, task.Status.State)
      else this.#reports.put(task.ID, { Timestamp, State, Message: State })
    }
  }

  #send(to: string, message: AgentMessage): void {
    if (!this.#isCutOff) this.#links?.send(to, { kind: "agent", message })
  }
}

const reachedState = ({ DesiredState }: Task): TaskState =>
  DesiredState === "ready" || DesiredState === "running" ? DesiredState : "shutdown"
