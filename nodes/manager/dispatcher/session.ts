import type { Instant, Millis } from "../../../core/instant.ts"
import type { VolumeOrder } from "../../../core/model/volume-orders.ts"
import { noChanges, type RecordChanges } from "../../network/record.ts"
import type { Assignment, AssignmentMessage, DispatchMessage } from "../../protocol/dispatcher.ts"
import { combineNetworks, joinShared } from "../../protocol/shared-records.ts"
import type { ManagerOutput } from "../io.ts"

/** A message for a node's agent. */
export interface Dispatch {
  readonly to: string
  readonly message: DispatchMessage
}

export const toAgent = ({ to, message }: Dispatch): ManagerOutput => ({
  type: "send",
  to,
  envelope: { kind: "dispatch", message },
})

/** What it costs to encode and send a message, as WorkMeter counts it. Records are encoded once, and only copied. */
export function sendingCost(message: DispatchMessage): number {
  if (message.type !== "assignments") return 20
  const { put = [], drop = [] } = message.networks ?? {}
  return 30 + 16 * message.assign.length + Math.ceil((put.length + drop.length) / 10)
}

const resend_ms = 1_000
const resendMax_ms = 8_000

/**
 * The leader's session with one node. One assignment message is in flight until the node confirms it. Changes made in
 * the meantime are coalesced by task, and sent in the next message.
 */
export class Session {
  readonly id: string
  readonly nodeId: string
  readonly attempt: string
  /** The engine error that the node last reported; undefined while its engine is reachable. */
  engineError: string | undefined
  /** Changes to send, by task ID; undefined: remove the task. */
  #changes = new Map<string, Assignment | undefined>()
  /** The unsent changes of the node's networks, by network ID. */
  readonly #networks = new Map<string, Array<RecordChanges>>()
  #volumes: ReadonlyArray<VolumeOrder> = []
  /** Whether the node lacks the latest orders, and whether that is worth a message of its own. */
  #volumeNews: "urgent" | "can wait" | undefined
  #sequence = 0
  #unconfirmed: AssignmentMessage | undefined
  /** The sequence of the last message whose network changes the node's host has applied. */
  applied = 0
  #resendAt: Instant | undefined
  #resendAfter_ms: Millis = resend_ms

  constructor(id: string, nodeId: string, attempt: string, engineError?: string) {
    this.id = id
    this.nodeId = nodeId
    this.attempt = attempt
    this.engineError = engineError
  }

  /** The number of the message with the newest changes of networks, sent or not. */
  get newest(): number {
    return this.#sequence + (this.#networks.size > 0 ? 1 : 0)
  }

  /** When to send the last message again. */
  get resendAt(): Instant | undefined {
    return this.#resendAt
  }

  /** Returns the first message, which has the complete state. `assign`: undefined if the node has its tasks already. */
  begin(
    now: Instant,
    assign: ReadonlyArray<Assignment> | undefined,
    networks: ReadonlyMap<string, RecordChanges>,
    unchanged: ReadonlyArray<string>,
    restoredAt?: number,
  ): AssignmentMessage {
    for (const [id, records] of networks) this.putNetwork(id, records)
    return this.#send(now, {
      complete: true,
      assign: assign ?? [],
      remove: [],
      ...(unchanged.length > 0 && { unchanged }),
      ...(assign === undefined && { keepsTasks: true }),
      ...(restoredAt !== undefined && { restoredAt }),
    })
  }

  put(assignment: Assignment): void {
    this.#changes.set(assignment.task.ID, assignment)
  }

  remove(taskId: string): void {
    this.#changes.set(taskId, undefined)
  }

  putNetwork(networkId: string, changes: RecordChanges): void {
    const unsent = this.#networks.get(networkId)
    if (unsent) unsent.push(changes)
    else this.#networks.set(networkId, [changes])
  }

  /**
   * Replaces the node's orders for volumes. Returns whether they have to be sent now. An order only to watch waits
   * for the next message: a volume cannot be removed before its task's container is, which takes a message.
   */
  putVolumes(orders: ReadonlyArray<VolumeOrder>): boolean {
    const work = (all: ReadonlyArray<VolumeOrder>) =>
      JSON.stringify(all.filter((order) => order.type !== "watch" || order.home || order.isNeeded))
    if (work(orders) !== work(this.#volumes)) this.#volumeNews = "urgent"
    else if (JSON.stringify(orders) !== JSON.stringify(this.#volumes)) this.#volumeNews ??= "can wait"
    this.#volumes = orders
    return this.#volumeNews === "urgent"
  }

  /** The node reports on volumes, so it should not be left with orders that were withdrawn. */
  hurryVolumes(): void {
    if (this.#volumeNews) this.#volumeNews = "urgent"
  }

  confirmed(sequence: number): void {
    if (this.#unconfirmed?.sequence !== sequence) return
    this.#unconfirmed = undefined
    this.#resendAt = undefined
    this.#resendAfter_ms = resend_ms
  }

  /** The next message, if there are changes and the last message was confirmed. */
  take(now: Instant): AssignmentMessage | undefined {
    const hasNews = this.#changes.size + this.#networks.size > 0 || this.#volumeNews === "urgent"
    if (this.#unconfirmed !== undefined || !hasNews) return undefined
    const assign: Array<Assignment> = []
    const remove: Array<string> = []
    for (const [taskId, assignment] of this.#changes) {
      if (assignment === undefined) remove.push(taskId)
      else assign.push(assignment)
    }
    this.#changes = new Map()
    return this.#send(now, { complete: false, assign, remove })
  }

  /** The last message again, if it is not confirmed yet. */
  resend(now: Instant): AssignmentMessage | undefined {
    if (this.#unconfirmed === undefined) return undefined
    this.#resendAfter_ms = Math.min(this.#resendAfter_ms * 2, resendMax_ms)
    this.#resendAt = now + this.#resendAfter_ms
    return this.#unconfirmed
  }

  #send(
    now: Instant,
    content: Omit<AssignmentMessage, "type" | "session" | "sequence" | "networks">,
  ): AssignmentMessage {
    const ofEach = Array.from(this.#networks.values(), joinShared).filter((changes) => changes !== undefined)
    const networks = combineNetworks(ofEach) ?? (content.complete ? noChanges : undefined)
    this.#networks.clear()
    const message: AssignmentMessage = {
      type: "assignments",
      session: this.id,
      sequence: ++this.#sequence,
      ...content,
      ...(networks && { networks }),
      ...(this.#volumeNews && { volumes: this.#volumes }),
    }
    this.#volumeNews = undefined
    this.#unconfirmed = message
    this.#resendAt = now + this.#resendAfter_ms
    return message
  }
}
