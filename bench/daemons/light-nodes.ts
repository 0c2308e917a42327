import { Socket } from "node:net"
import * as Effect from "effect/Effect"
import * as Scope from "effect/Scope"
import { toRfc3339 } from "../../core/instant.ts"
import { Random } from "../../core/random.ts"
import { describeHost } from "../../machine/engine/description.ts"
import { Session } from "../../nodes/agent/session.ts"
import { defaultAgentTiming } from "../../nodes/agent/timing.ts"
import { Alarm } from "../../nodes/daemon/driver/alarm.ts"
import { digestOf } from "../../nodes/network/digest.ts"
import { NetworkView } from "../../nodes/network/view.ts"
import type { AgentMessage, AssignmentMessage, DispatchMessage, TaskReport } from "../../nodes/protocol/dispatcher.ts"
import { type JoinResult, join } from "../../nodes/transport/join/join.ts"
import { type LiveLinks, makeLinks } from "../../nodes/transport/links/live-links.ts"

/** Managers limit connections and joins by address, so each connection of this process gets its own on loopback. */
export function spreadSourceAddresses(): void {
  const { connect } = Socket.prototype
  let count = 0
  Socket.prototype.connect = function (this: Socket, ...args: ReadonlyArray<unknown>) {
    const [options] = args.flat()
    if (typeof options === "object" && options !== null && "port" in options && !Reflect.get(options, "path")) {
      count++
      Object.assign(options, { localAddress: `127.254.${(count >> 7) & 255}.${1 + (count & 127)}` })
    }
    return Reflect.apply(connect, this, args)
  }
}

/** What all light nodes know of their networks. They are on the same ones, so one of them keeps the records. */
export class SharedView {
  readonly #view = new NetworkView()
  #digests: Readonly<Record<string, string>> | undefined

  apply({ networks }: AssignmentMessage): void {
    if (networks === undefined) return
    this.#view.apply(networks)
    this.#digests = undefined
  }

  get digests(): Readonly<Record<string, string>> {
    this.#digests ??= Object.fromEntries([...this.#view.byNetwork()].map(([id, records]) => [id, digestOf(records)]))
    return this.#digests
  }
}

/**
 * A worker as managers see it: a certificate, links over TLS, and the real agent's session with its heartbeats and
 * retries. It has no engine, and reports every task as running at once.
 */
export class LightNode {
  /** Tasks whose reports are committed. */
  readonly running = new Set<string>()
  readonly #number: number
  readonly #view: SharedView
  readonly #session: Session
  readonly #alarm = new Alarm(Date.now, () => this.#step(() => this.#session.wake(Date.now())))
  #links: LiveLinks | undefined
  /** The last assignments that it took in its session. */
  #sequence = 0
  #batch = 0
  readonly #unconfirmed = new Map<string, TaskReport>()

  private constructor(number: number, { identity, managers }: JoinResult, view: SharedView) {
    this.#number = number
    this.#view = view
    const addr = `192.168.${number >> 7}.${1 + (number & 127)}`
    const description = describeHost(`light${number}`)
    const options = { nodeId: identity.id, addr, description, managers, random: new Random(identity.id) }
    this.#session = new Session({ ...options, timing: defaultAgentTiming }, Date.now())
  }

  static async join(number: number, address: string, token: string, view: SharedView): Promise<LightNode> {
    // On a busy machine a join can time out.
    const joining = join({ addresses: [address], token, joinId: `attempt-of-light-node-${number}` })
    const joined = await Effect.runPromise(Effect.retry(joining, { times: 5 }))
    const node = new LightNode(number, joined, view)
    const links = makeLinks({
      credentials: joined.credentials,
      removed: () => false,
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
    node.#step(() => {})
    return node
  }

  /** The leader from which it has all its assignments. */
  get leader(): string | undefined {
    return this.#sequence > 0 ? this.#session.session?.manager : undefined
  }

  #step(act: () => void): void {
    act()
    for (const { to, message } of this.#session.take())
      this.#send(to, message.type === "register" ? { ...message, networks: this.#view.digests } : message)
    this.#alarm.set(this.#session.nextWake())
  }

  #receive(from: string, message: DispatchMessage): void {
    if (!this.#session.hears(from, message)) return
    if (this.#session.receive(Date.now(), from, message)) this.#sequence = 0
    if (!("session" in message) || message.session !== this.#session.session?.id) return
    if (message.type === "assignments") this.#take(from, message)
    if (message.type !== "statuses-ack" || message.batch !== this.#batch) return
    for (const taskId of this.#unconfirmed.keys()) this.running.add(taskId)
    this.#unconfirmed.clear()
  }

  #take(from: string, message: AssignmentMessage): void {
    const { session, sequence, assign } = message
    this.#send(from, { type: "assigned", session, sequence })
    if (sequence <= this.#sequence) return
    this.#sequence = sequence
    if (this.#number === 0) this.#view.apply(message)
    // Their reports were committed in an earlier session, which ended before it said so.
    for (const { task } of assign) if (task.Status.State === "running") this.running.add(task.ID)
    const started = assign.filter(({ task }) => task.Status.State === "assigned")
    if (started.length === 0) return
    const status = { Timestamp: toRfc3339(Date.now()), State: "running", Message: "started" } as const
    for (const { task } of started) this.#unconfirmed.set(task.ID, { taskId: task.ID, status })
    this.#send(from, { type: "statuses", session, batch: ++this.#batch, statuses: [...this.#unconfirmed.values()] })
  }

  #send(to: string, message: AgentMessage): void {
    this.#links?.send(to, { kind: "agent", message })
  }
}
