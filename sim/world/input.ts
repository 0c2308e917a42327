import type { Answer } from "../../core/errors.ts"
import type { ControlRequest, SwarmUpdate } from "../../nodes/manager/controlapi/request.ts"
import type { LogChunk } from "../../nodes/manager/log-broker/chunk.ts"
import type { RestoreRequest } from "../../nodes/node/backup/restore.ts"
import type { InitRequest, JoinRequest } from "../../nodes/node/requests.ts"
import type { AttachmentRequest } from "../../nodes/protocol/dispatcher.ts"
import type { LogOptions, LogSelector } from "../../nodes/protocol/log-broker.ts"
import type { UploadQuery } from "../../nodes/protocol/shipping.ts"
import type { HostSize } from "../docker/engine/description.ts"
import type { EngineRequest } from "../docker/engine/engine-request.ts"
import type { CleanStop } from "../docker/engine/fault.ts"
import type { Conditions } from "../network/conditions.ts"
import type { MessageFault } from "../network/message-faults.ts"
import type { PortInput } from "../ports/input.ts"
import type { StreamListener } from "../ports/stream.ts"
import type { DiskFaults } from "./host-conditions.ts"

/**
 * An input from outside the simulated world, as plain JSON: a client's request, or an operation on a host or the
 * network. Reads count too: they send messages, and so change later random choices. `host` is a host's name.
 */
export type Input =
  | { readonly type: "request"; readonly host: string; readonly request: ControlRequest }
  | { readonly type: "init"; readonly host: string; readonly request: InitRequest }
  | { readonly type: "join"; readonly host: string; readonly request: JoinRequest }
  /** Restores the swarm from `backup`, which is in base 64. */
  | { readonly type: "restore"; readonly host: string; readonly request: RestoreRequest; readonly backup: string }
  | { readonly type: "leave"; readonly host: string; readonly force: boolean }
  | { readonly type: "unlock"; readonly host: string; readonly key: string }
  | { readonly type: "update"; readonly host: string; readonly update: SwarmUpdate }
  | { readonly type: "upload-status"; readonly host: string; readonly query: UploadQuery }
  /** A backup reads a chunk of a shipped image. */
  | { readonly type: "download"; readonly host: string; readonly image: string; readonly hash: string }
  /** A gzipped chunk of a shipped image, in base 64. */
  | {
      readonly type: "upload"
      readonly host: string
      readonly image: string
      readonly hash: string
      readonly data: string
    }
  /** Opens a log stream. `reader` is a new number for each. */
  | {
      readonly type: "logs"
      readonly host: string
      readonly reader: number
      readonly selector: LogSelector
      readonly options: LogOptions
    }
  | { readonly type: "logs-taken"; readonly reader: number; readonly ticket: string }
  | { readonly type: "logs-stop"; readonly reader: number }
  /** An operation on a host's engine, as `docker` on that host would do it. */
  | { readonly type: "engine"; readonly host: string; readonly request: EngineRequest }
  /** All standalone containers of a host that are attached to the swarm's networks. */
  | { readonly type: "attach"; readonly host: string; readonly attachments: ReadonlyArray<AttachmentRequest> }
  /** Names that a compose file gives its services, and that a swarm ignores. They then do not pass for outside names. */
  | { readonly type: "ignored-names"; readonly names: ReadonlyArray<string> }
  | PortInput
  | Disturbance

/** What happens to hosts and to the network between them. */
export type Disturbance =
  | { readonly type: "crash" | "start" | "isolate" | "remove" | "transfer-leadership"; readonly host: string }
  | { readonly type: "stop"; readonly host: string; readonly clean?: CleanStop }
  /** Like "stop", but the host first withdraws its tasks from traffic. */
  | { readonly type: "shut-down"; readonly host: string; readonly clean?: CleanStop }
  | { readonly type: "create"; readonly host: string; readonly size: HostSize }
  /** Cuts a link. With `oneWay`, only messages from a to b are lost. */
  | { readonly type: "cut"; readonly a: string; readonly b: string; readonly oneWay?: boolean }
  /** Gives the link conditions of its own, until it is healed. */
  | {
      readonly type: "link"
      readonly a: string
      readonly b: string
      readonly oneWay?: boolean
      readonly latency_ms?: number
      readonly bandwidth?: number
      readonly loss?: number
    }
  | { readonly type: "heal-link"; readonly a: string; readonly b: string }
  | { readonly type: "heal" }
  /** Makes heartbeats rare for this long. */
  | { readonly type: "skip"; readonly span_ms: number }
  | { readonly type: "rejoin"; readonly host: string }
  | ({ readonly type: "messages" } & MessageFault)
  /**
   * Freezes the daemon. With `isKilled`, the thaw starts a new daemon, which knows only what is on its disk and in its
   * engine.
   */
  | { readonly type: "freeze"; readonly host: string; readonly isKilled?: true }
  | { readonly type: "thaw"; readonly host: string }
  | { readonly type: "clock"; readonly host: string; readonly step_ms: number }
  /** A unit of the manager's work takes so many microseconds from now on. 0, the default: work takes no time. */
  | { readonly type: "cpu"; readonly host: string; readonly work_us: number }
  | ({ readonly type: "disk"; readonly host: string } & DiskFaults)
  | ({ readonly type: "conditions" } & NetworkFaults)

/** The input as it was before 0.13.0, when a stop of Docker cut the power of its tasks. */
export function withoutCleanStop(input: Input): Input {
  if (input.type === "stop" || input.type === "shut-down") return { type: input.type, host: input.host }
  if (input.type !== "engine" || input.request.op !== "fault" || input.request.fault.kind !== "down") return input
  const { clean: _, ...fault } = input.request.fault
  return { ...input, request: { op: "fault", fault } }
}

/** The hosts that an input names. */
export const hostsIn = (input: Input): ReadonlyArray<string> =>
  "a" in input ? [input.a, input.b] : "host" in input ? [input.host] : []

/** How all links differ from good ones. */
export type NetworkFaults = Partial<Pick<Conditions, "loss" | "duplication" | "delay" | "reorder">>

/**
 * Callbacks for an input's results. They are called while the event that caused the result still runs: act on it only
 * after that event.
 */
export interface InputCallbacks {
  readonly answer?: (answer: Answer<unknown>) => void
  readonly chunk?: (chunk: LogChunk) => void
  readonly stream?: StreamListener
}

type Kind = "string" | "number" | "boolean" | "object" | "list"

const onHost = { host: "string" } as const

const shapes: Readonly<Record<Input["type"], Readonly<Record<string, Kind>>>> = {
  request: { ...onHost, request: "object" },
  init: { ...onHost, request: "object" },
  join: { ...onHost, request: "object" },
  restore: { ...onHost, request: "object", backup: "string" },
  "upload-status": { ...onHost, query: "object" },
  download: { ...onHost, image: "string", hash: "string" },
  upload: { ...onHost, image: "string", hash: "string", data: "string" },
  leave: { ...onHost, force: "boolean" },
  unlock: { ...onHost, key: "string" },
  update: { ...onHost, update: "object" },
  logs: { ...onHost, reader: "number", selector: "object", options: "object" },
  "logs-taken": { reader: "number", ticket: "string" },
  "logs-stop": { reader: "number" },
  engine: { ...onHost, request: "object" },
  "ignored-names": { names: "list" },
  "port-connect": { client: "number", port: "number" },
  "port-send": { client: "number", data: "string" },
  "port-request": { client: "number", request: "object" },
  "port-traffic": { client: "number", port: "number", rate: "number", request: "object" },
  "port-close": { client: "number" },
  crash: onHost,
  stop: onHost,
  "shut-down": onHost,
  start: onHost,
  isolate: onHost,
  remove: onHost,
  create: { ...onHost, size: "object" },
  cut: { a: "string", b: "string" },
  link: { a: "string", b: "string" },
  "heal-link": { a: "string", b: "string" },
  heal: {},
  skip: { span_ms: "number" },
  rejoin: onHost,
  messages: { message: "string", effect: "string", count: "number" },
  freeze: onHost,
  thaw: onHost,
  clock: { ...onHost, step_ms: "number" },
  cpu: { ...onHost, work_us: "number" },
  disk: onHost,
  conditions: {},
  "transfer-leadership": onHost,
  attach: { ...onHost, attachments: "list" },
}

const isRecord = (json: unknown): json is Readonly<Record<string, unknown>> =>
  typeof json === "object" && json !== null && !Array.isArray(json)

/** Parses an input; undefined if it is none. The content of requests is not checked: this program wrote it. */
export function inputOf(json: unknown): Input | undefined {
  const input = ofToday(json)
  return isInput(input) ? input : undefined
}

/**
 * Converts an input of an earlier release. Requests to engines had other names in 0.1.0, and in 0.2.0 a key under which
 * their outcome was kept.
 */
function ofToday(json: unknown): unknown {
  if (isRecord(json) && json.type === "engine" && isRecord(json.request)) {
    const { key: _, ...request } = json.request
    return { ...json, request }
  }
  if (!isRecord(json) || json.type !== "hand" || !isRecord(json.act)) return json
  const { type: _, act, ...rest } = json
  const image = act.op === "remove-image" ? { id: act.reference } : {}
  return { ...rest, type: "engine", request: { ...act, ...image } }
}

function isInput(json: unknown): json is Input {
  if (!isRecord(json) || typeof json.type !== "string" || !Object.hasOwn(shapes, json.type)) return false
  const shape = Object.entries(shapes[json.type as Input["type"]])
  return shape.every(
    ([key, kind]) => json[key] !== null && (Array.isArray(json[key]) ? "list" : typeof json[key]) === kind,
  )
}
