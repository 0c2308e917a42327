import type { Millis } from "../../../core/instant.ts"
import {
  checkFields,
  type Fields,
  field,
  flag,
  integer,
  isRecord,
  listOf,
  millis,
  number,
  oneOf,
  optional,
  recordOf,
} from "../../actions/fields.ts"
import { type Unrepeatable, unrepeatables } from "../../async/errors.ts"
import { lockStoreNames } from "../../docker/lock-store.ts"
import { type Check, callback, requireJudge } from "../property/check.ts"
import type { ListedValues } from "../workload/history.ts"
import { drift, type ElectionFault, faultNames, nodes_max, type Setup } from "./steps.ts"

/** What one process can use. Messages and stored values are copied as JSON. */
export interface ElectionNode<Message = unknown> {
  /** The node's ID: "n1", "n2" and so on, or "store". */
  readonly id: string
  /** The IDs of the other nodes, without the store. */
  readonly peers: ReadonlyArray<string>
  /** The node's IPv4 address, at which it can listen on any port. */
  readonly address: string
  /** The address of every node by its ID, including this one. IDs also work as host names. */
  readonly addresses: Readonly<Record<string, string>>
  send(to: string, message: Message): void
  /**
   * Sends a request, and resolves with the first reply. It never settles if the request or the reply is lost: add your
   * own timeout.
   */
  request<Reply = Message>(to: string, message: Message): Promise<Reply>
  /** Adds a listener for messages. `reply` answers a `request`. After a `send`, it sends an ordinary message back. */
  onMessage(listener: (from: string, message: Message, reply: (answer: unknown) => void) => unknown): void
  /** Reports that another process has died, as a closed connection would. It needs the transport "stream". */
  onDisconnect(listener: (id: string) => unknown): void
  /**
   * The node's own real temporary folder, which is empty in each run and survives its restarts. An asynchronous call of
   * `node:fs` there takes virtual time, so a crash can come before it.
   */
  readonly folder: string
  readonly disk: {
    get<Value>(key: string): Value | undefined
    /** Saves a value, and resolves when it is durable. A crash before that may lose it. */
    set(key: string, value: unknown): Promise<void>
  }
}

/** What a node believes at this moment. Further fields are passed on to your own checks. */
export interface NodeStatus {
  readonly leads: boolean
  /** A term, epoch or fencing token. The checks "term" and "fencing" need it from a leader. */
  readonly term?: number | undefined
  readonly [field: string]: unknown
}

export interface NodeView {
  readonly id: string
  readonly state: "running" | "frozen" | "down"
  /** The node's status, or undefined while it is down or starting. A frozen node keeps its last status. */
  readonly status: NodeStatus | undefined
}

/** What your own checks can read of an election. */
export interface ElectionRun {
  /** Virtual milliseconds since the run began. */
  readonly now: Millis
  /** Whether the schedule's faults have ended. False again while the check "failover" keeps nodes down, or "minority" cuts them off. */
  readonly isHealed: boolean
  readonly nodes: ReadonlyArray<NodeView>
  /** The running nodes that believe that they lead. */
  readonly leaders: ReadonlyArray<string>
  /** Every time that a node took the lead. */
  readonly elections: ReadonlyArray<{
    readonly at_ms: Millis
    readonly leader: string
    readonly term: number | undefined
  }>
}

const readyMade = ["term", "fencing", "overlap", "recovery", "failover", "stability", "minority"] as const

export type ElectionCheck = (typeof readyMade)[number] | Check<ElectionRun>

/** How clients add values at a node, and list them. Both functions run in the process of any node, and get its status. */
export interface ElectionWorkload<Status extends NodeStatus = NodeStatus> {
  /** Adds a new whole number. A result of `false` refuses it, an error leaves it unknown, and any other result acknowledges it. */
  add(node: Status, value: number): unknown
  /** Lists all values. A node that must not answer, such as a follower, throws or returns undefined. */
  list(node: Status): ListedValues | undefined | Promise<ListedValues | undefined>
}

/** Your election, and what it promises. */
export interface ElectionSpec<Message = unknown, Status extends NodeStatus = NodeStatus> {
  /** Your longest election timeout, or the length of your lease. Faults scale with it. */
  readonly timeout_ms: Millis
  readonly checks: ReadonlyArray<ElectionCheck>
  /** Runs at every boot of a node. Returns a function that reports its status, and changes nothing. */
  start(node: ElectionNode<Message>): (() => Status) | Promise<() => Status>
  /** Clients that add and list values throughout the run, for the checks `noLostWrites()` and `noStaleReads()`. */
  readonly workload?: ElectionWorkload<Status>
  /**
   * One more process, with the ID "store". "redis" and "postgres" are simulated servers, which real clients reach at any
   * address. A function is a store of your own: it can listen at the host "store". Drawn schedules freeze it and
   * cut it off, and restart it only if `faults` lists "outage".
   */
  store?: "redis" | "postgres" | { main(node: ElectionNode<Message>): unknown }["main"]
  /**
   * How messages travel. Datagrams (the default without Redis or Postgres) are lost, duplicated and reordered. A stream
   * keeps its order, and a cut stalls it.
   */
  readonly transport?: "datagram" | "stream"
  /** Keeps listeners, UDP sockets and interfaces simulated although `allow` has "outside", which makes them real. */
  readonly simulateSockets?: boolean
  /** The numbers of nodes to draw from. Default: 3, 4 and 5. */
  readonly sizes?: ReadonlyArray<number>
  /**
   * The faults to draw. Default: all but "late-replies", "stop" (SIGTERM), "vanish" (a power cut), and the "outage" of
   * a store of your own. `["default", "stop"]` adds one.
   */
  readonly faults?: ReadonlyArray<ElectionFault>
  /** The share by which a clock may run fast or slow. Default: 0.01. */
  readonly drift?: number
  /** The check "overlap" accepts two leaders for less than this. Default: 0. */
  readonly overlap_ms?: Millis
  /** How long the checks "recovery", "failover" and "minority" wait for a steady leader. Default: 20 timeouts. */
  readonly recover_ms?: Millis
  /** The most timers and messages within one timeout, beyond which the run fails. Default: 10,000. */
  readonly maxEvents?: number
  /** The kinds of unrepeatable behaviour to accept. A run may then not repeat with the same seed. */
  readonly allow?: ReadonlyArray<Unrepeatable>
}

const store = field(
  '"redis", "postgres" or a function',
  (value) => typeof value === "function" || lockStoreNames.some((name) => name === value),
)

export function setupOf({ store, transport, workload }: Partial<ElectionSpec>): Setup {
  const hasServer = typeof store === "string"
  return {
    hasServer,
    hasStore: store !== undefined,
    hasWorkload: workload !== undefined,
    isStream: hasServer || transport === "stream",
  }
}

const check = field(
  `"${readyMade.join('", "')}", always(), eventually(), sometimes(), noLostWrites() or noStaleReads()`,
  (value) => readyMade.some((name) => name === value) || (isRecord(value) && value.rule !== undefined),
)

/** Throws a TypeError that names the first wrong field. */
export function checkSpec(spec: ElectionSpec): void {
  const setup = setupOf(spec ?? {})
  const faults = faultNames(setup)
  const fault = field(`one of "${faults.join('", "')}"`, (value) => faults.some((name) => name === value))
  const fields: Fields<ElectionSpec> = {
    timeout_ms: number("at least 10 milliseconds", 10),
    checks: listOf(check),
    start: callback,
    workload: optional(recordOf({ add: callback, list: callback })),
    store: optional(store),
    transport: optional(oneOf(setup.hasServer ? ["stream"] : ["datagram", "stream"])),
    simulateSockets: optional(flag),
    sizes: optional(listOf(integer(1, nodes_max))),
    faults: optional(listOf(fault)),
    drift: optional(drift),
    overlap_ms: optional(millis),
    recover_ms: optional(millis),
    maxEvents: optional(integer(1)),
    allow: optional(listOf(oneOf(unrepeatables))),
  }
  checkFields(spec, fields, "an election", {})

  if (spec.checks.length === 0 || spec.sizes?.length === 0) throw new TypeError("checks and sizes must not be empty")
  if (spec.workload) requireJudge(spec.checks)
  for (const check of spec.workload ? [] : spec.checks) {
    if (typeof check !== "string" && check.rule?.kind === "workload")
      throw new TypeError(`the check "${check.name}" needs a workload`)
  }
  if (spec.sizes?.includes(1) && spec.checks.includes("failover"))
    throw new TypeError('the check "failover" needs at least two nodes')
  if (spec.checks.includes("minority") && spec.sizes?.some((size) => size < (setup.hasStore ? 2 : 3)))
    throw new TypeError('the check "minority" needs at least three nodes, or two and a store')
  if (spec.overlap_ms !== undefined && !spec.checks.includes("overlap")) {
    throw new TypeError('overlap_ms needs the check "overlap"')
  }
}
