import type { Millis } from "../../../core/instant.ts"
import {
  checkFields,
  type Field,
  flag,
  integer,
  listOf,
  millis,
  number,
  object,
  oneOf,
  optional,
  share,
  signedMillis,
  text,
} from "../../actions/fields.ts"
import { checkAction } from "../../actions/row.ts"
import type { FaultKind } from "../property/arbitraries.ts"

export const nodes_max = 15

/** The longest that a message takes between two hosts of a data centre. */
export const healthyLatency_ms: Millis = 2

/** The latency of healthy links in a run. It stays far below a short timeout. */
export const fastLatency_ms = (timeout_ms: Millis): Millis => Math.min(healthyLatency_ms, Math.ceil(0.005 * timeout_ms))

/** The default time from SIGTERM to SIGKILL, as in `docker stop`. */
export const defaultGrace_ms: Millis = 10_000

type StepName =
  | "crash"
  | "bounce"
  | "freeze"
  | "isolate"
  | "deafen"
  | "mute"
  | "cut"
  | "split"
  | "clock"
  | "disk"
  | "drop"
  | "duplicate"
  | "delay"
  | "lapse"
  | "reset"
  | "outage"
  | "slow"
  | "stop"
  | "roll"
  | "late-replies"
  | "vanish"
  | "duel"
  | "flap"
  | "hide"
  | "postpone"
  | "blackout"

/**
 * A kind of fault, as for clusters, or the name of one step. "default" is every kind but "stop", "late-replies" and
 * "vanish", without the "outage" of a store of your own.
 */
export type ElectionFault = Extract<FaultKind, "partition" | "link"> | StepName | "default"

/**
 * A fault that ends by itself. Its time counts from the schedule's `origin`, and not from the previous step, so that
 * shrinking can remove it without moving the others.
 */
export interface ElectionStep {
  readonly at_ms: Millis
  readonly for_ms: Millis
  readonly do: StepName
  /**
   * The host to hit: a node, "store" or "leader". "elected", "new-term" and "sender" wait for a win, a higher term, or
   * a leader's message. "acknowledger" waits until a node acknowledges a write of the workload, and "requester" until
   * the store sends a node the step's `reply`.
   */
  readonly host?: string
  /** The kind of reply that the host "requester" waits for, as a failure prints it. */
  readonly reply?: string
  /** How long the fault is delayed after `at_ms`, or after the event that `host` waits for. */
  readonly after_ms?: Millis
  /** Whether the fault ends early, when the next step with this flag begins. */
  readonly untilNext?: boolean
  /** The second node of a "cut", "split", "duel" or "postpone". */
  readonly other?: string
  readonly step_ms?: Millis
  /** The share of all messages that a "drop", "duplicate" or "delay" hits. */
  readonly share?: number
  /** The longest time that a slow link or disk takes. */
  readonly latency_ms?: Millis
  /** How long after SIGTERM a node is killed. Default: 10 seconds. It is down for `for_ms` once it has exited. */
  readonly grace_ms?: Millis
}

/** One run of your election, as plain JSON. It determines everything that happens. */
export interface ElectionSchedule {
  readonly seed: number
  readonly size: number
  /** The longest time that a healthy link or disk takes. */
  readonly latency_ms: Millis
  readonly drift: number
  /** From when the times of steps count: once the first `start` has returned, or the first node leads. Default, and always for `slow`: the boot. */
  readonly origin?: "ready" | "leader"
  /** Whether a minority misses two elections, and comes back just as the check "failover" begins. */
  readonly lagging?: boolean
  readonly steps: ReadonlyArray<ElectionStep>
}

/** The transport, store and workload of an election, which decide the steps that it can have. */
export interface Setup {
  readonly isStream: boolean
  readonly hasStore: boolean
  /** Whether the store is a simulated Redis or Postgres. */
  readonly hasServer: boolean
  readonly hasWorkload?: boolean
}

interface Row {
  readonly kind: ElectionFault
  readonly fields: ReadonlyArray<"host" | "other" | "step_ms" | "share" | "latency_ms" | "grace_ms">
  readonly fits?: (setup: Setup) => boolean
  readonly describe: (step: ElectionStep) => string
  /** Whether the step stops the messages of a link. */
  readonly cuts?: (step: ElectionStep, from: string, to: string) => boolean
}

const isNamed = ({ host, other }: ElectionStep, id: string): boolean => id === host || id === other
const hasDatagrams = ({ isStream }: Setup): boolean => !isStream
const hasServer = (setup: Setup): boolean => setup.hasServer
const hasStore = (setup: Setup): boolean => setup.hasStore
const cutsBothWays = ({ host }: ElectionStep, from: string, to: string): boolean => host === from || host === to
const percent = ({ share = 0 }: ElectionStep): string => `${Math.round(share * 100)} % of messages`

export const stepTable: Readonly<Record<StepName, Row>> = {
  crash: { kind: "crash", fields: ["host"], describe: ({ host }) => `${host} is down` },
  bounce: { kind: "crash", fields: [], describe: () => "nodes may restart right after they answer" },
  freeze: { kind: "freeze", fields: ["host"], describe: ({ host }) => `${host} is frozen` },
  isolate: {
    kind: "partition",
    fields: ["host"],
    describe: ({ host }) => `${host} is cut off`,
    cuts: cutsBothWays,
  },
  deafen: {
    kind: "partition",
    fields: ["host"],
    describe: ({ host }) => `${host} receives nothing`,
    cuts: ({ host }, _, to) => host === to,
  },
  mute: {
    kind: "partition",
    fields: ["host"],
    describe: ({ host }) => `${host} cannot send`,
    cuts: ({ host }, from) => host === from,
  },
  cut: {
    kind: "partition",
    fields: ["host", "other"],
    describe: ({ host, other }) => `the link between ${host} and ${other} is cut`,
    cuts: (step, from, to) => isNamed(step, from) && isNamed(step, to),
  },
  split: {
    kind: "partition",
    fields: ["host", "other"],
    describe: ({ host, other }) => `${host} and ${other} are cut off from the rest`,
    cuts: (step, from, to) => isNamed(step, from) !== isNamed(step, to),
  },
  clock: {
    kind: "clock",
    fields: ["host", "step_ms"],
    describe: ({ host, step_ms = 0 }) =>
      `the clock of ${host} is ${Math.abs(step_ms)} ms ${step_ms < 0 ? "behind" : "ahead"}`,
  },
  disk: { kind: "disk", fields: ["host"], describe: ({ host }) => `the disk of ${host} is slow` },
  drop: { kind: "link", fields: ["share"], fits: hasDatagrams, describe: (step) => `${percent(step)} are lost` },
  duplicate: {
    kind: "link",
    fields: ["share"],
    fits: hasDatagrams,
    describe: (step) => `${percent(step)} arrive twice`,
  },
  delay: { kind: "link", fields: ["share"], describe: (step) => `${percent(step)} are delayed` },
  slow: {
    kind: "link",
    fields: ["latency_ms"],
    describe: ({ latency_ms }) => `links and disks are slow (up to ${latency_ms} ms for a message or a write)`,
  },
  // The other nodes sleep for one timeout, and so ask for the lease just when it runs out.
  lapse: {
    kind: "lapse",
    fields: ["host"],
    fits: hasStore,
    describe: ({ host }) => `${host} cannot renew its lease`,
    cuts: ({ host }, from) => host === from,
  },
  reset: {
    kind: "reset",
    fields: ["host"],
    fits: hasServer,
    describe: ({ host }) => `the connections of ${host} are reset`,
  },
  outage: { kind: "outage", fields: [], fits: hasStore, describe: () => "the store is down" },
  stop: { kind: "stop", fields: ["host", "grace_ms"], describe: ({ host }) => `${host} gets SIGTERM` },
  roll: { kind: "stop", fields: ["grace_ms"], describe: () => "a rolling restart begins" },
  "late-replies": {
    kind: "late-replies",
    fields: ["host"],
    describe: ({ host }) => `replies to ${host} wait for its next term, and its later messages are held`,
  },
  vanish: { kind: "vanish", fields: ["host"], describe: ({ host }) => `${host} has no power`, cuts: cutsBothWays },
  // In a duel, the timers of the two frozen nodes run out together, and those of the others restart. So the two
  // campaign, and the others vote.
  duel: {
    kind: "duel",
    fields: ["host", "other"],
    describe: ({ host, other }) => `${host} and ${other} are frozen, and the other nodes are down`,
  },
  // This step restarts less often than "bounce", which spends most of its restarts on answers to heartbeats, and on the
  // candidates.
  flap: {
    kind: "crash",
    fields: ["host"],
    describe: ({ host }) => `${host} restarts after each new kind of answer`,
  },
  // Unlike "mute", this step also holds what is on its way, such as the first heartbeat. So a rival can still win the
  // same term.
  hide: { kind: "link", fields: ["host"], describe: ({ host }) => `the messages of ${host} are held` },
  // This step holds only one link. "late-replies" holds all, so a node that needs pre-votes never gets to its next
  // term.
  postpone: {
    kind: "link",
    fields: ["host", "other"],
    describe: ({ host, other }) => `messages from ${other} to ${host} wait for its next term, at most`,
  },
  blackout: { kind: "crash", fields: ["host"], describe: ({ host }) => `the other nodes restart, and ${host} is down` },
}

const kindsOfMessages = new Set<ElectionFault>(["partition", "link", "late-replies"])

/** Whether the step does nothing unless a message is sent. */
export const needsMessage = ({ do: name }: ElectionStep): boolean =>
  name === "flap" || (name !== "slow" && kindsOfMessages.has(stepTable[name].kind))

/** Whether an active fault of links applies to a message. TCP discards duplicates. */
export function meetsMessage(step: ElectionStep, from: string, to: string, isReliable: boolean): boolean {
  if (from === to || !needsMessage(step) || (step.do === "duplicate" && isReliable)) return false
  return stepTable[step.do].cuts?.(step, from, to) ?? Boolean(step.share)
}

/** The entries of `faults` that ask for a step. */
export function faultNamesOf(name: StepName): ReadonlyArray<ElectionFault> {
  const { kind } = stepTable[name]
  return kind === "stop" || kind === "late-replies" || kind === "vanish" ? [name, kind] : [name, kind, "default"]
}

export function describeStep(step: ElectionStep): string {
  const what = stepTable[step.do].describe(step)
  if (step.do === "reset" || stepTable[step.do].kind === "stop") return what
  if (step.for_ms === 0 && (step.do === "crash" || step.do === "outage")) return `${step.host ?? "the store"} restarts`
  if (step.for_ms === 0 && step.do === "vanish") return `${step.host} loses power, and restarts`
  if (step.untilNext) return `${what} for up to ${step.for_ms} ms`
  return Number.isFinite(step.for_ms) ? `${what} for ${step.for_ms} ms` : `${what} from now on`
}

export const stepNames = (setup: Setup): ReadonlyArray<StepName> =>
  (Object.keys(stepTable) as Array<StepName>).filter((name) => stepTable[name].fits?.(setup) ?? true)

export const faultNames = (setup: Setup): ReadonlyArray<ElectionFault> => [
  "default",
  ...new Set(stepNames(setup).flatMap((name) => [stepTable[name].kind, name])),
]

export const nodeIds = (size: number): Array<string> => Array.from({ length: size }, (_, i) => `n${i + 1}`)

export const drift: Field = number("a share from 0 to 0.5", 0, 0.5)

/** Throws a TypeError that names the first wrong step. */
export function checkElectionSchedule(schedule: ElectionSchedule, setup: Setup): void {
  const parts = {
    seed: integer(0),
    size: integer(1, nodes_max),
    latency_ms: integer(1),
    drift,
    origin: optional(oneOf(["ready", "leader"])),
    lagging: optional(flag),
    steps: listOf(object),
  }
  checkFields(schedule, parts, "a schedule", {})

  const ids = [...nodeIds(schedule.size), ...(setup.hasStore ? ["store"] : [])]
  const ofWorkload = setup.hasWorkload ? ["acknowledger"] : []
  const ofStore = setup.hasStore ? ["requester"] : []
  const known = {
    host: oneOf(["leader", "elected", "new-term", "sender", ...ofWorkload, ...ofStore, ...ids]),
    other: oneOf(ids),
    share,
    step_ms: signedMillis,
    latency_ms: integer(1),
    grace_ms: optional(millis),
  }
  const row = (name: StepName) => ({
    fields: {
      // An outage always hits the store, but it can wait for an acknowledgement.
      ...(name === "outage" && setup.hasWorkload && { host: optional(oneOf(ofWorkload)) }),
      ...Object.fromEntries(stepTable[name].fields.map((key) => [key, known[key]])),
      ...(setup.hasStore && { reply: optional(text) }),
    },
  })
  const rows = Object.fromEntries(stepNames(setup).map((name) => [name, row(name)]))
  const timing = { at_ms: millis, for_ms: millis, after_ms: optional(millis), untilNext: optional(flag) }

  for (const [i, step] of schedule.steps.entries()) {
    checkAction(rows, "do", step, `step ${i + 1}`, {}, timing)
    if ((step.host === "requester") !== (step.reply !== undefined))
      throw new TypeError(`step ${i + 1} needs both the host "requester" and a reply, or neither`)
  }
}
