import type { Fields } from "./protobuf.ts"

// Messages of BuildKit's API, as far as they are used: api/services/control, frontend/gateway/pb, session/*, and fsutil's types.

export const Timestamp = { seconds: [1, "int"], nanos: [2, "int"] } as const satisfies Fields

/** google.rpc.Status, which carries an error with its details. */
export const Status = {
  code: [1, "int"],
  message: [2, "string"],
  details: [3, { type: [1, "string"], value: [2, "bytes"] }, "many"],
} as const satisfies Fields

const Exporter = { type: [1, "string"], attributes: [2, "string", "map"] } as const satisfies Fields

export const SolveRequest = {
  ref: [1, "string"],
  session: [5, "string"],
  frontend: [6, "string"],
  attributes: [7, "string", "map"],
  entitlements: [9, "string", "many"],
  exporterType: [3, "string"],
  exporterAttributes: [4, "string", "map"],
  exporters: [13, Exporter, "many"],
} as const satisfies Fields

export const SolveResponse = { exporterResponse: [1, "string", "map"] } as const satisfies Fields

export const RefRequest = { ref: [1, "string"] } as const satisfies Fields

const Vertex = {
  digest: [1, "string"],
  inputs: [2, "string", "many"],
  name: [3, "string"],
  cached: [4, "bool"],
  started: [5, Timestamp],
  completed: [6, Timestamp],
  error: [7, "string"],
} as const satisfies Fields

const VertexStatus = {
  id: [1, "string"],
  vertex: [2, "string"],
  name: [3, "string"],
  current: [4, "int"],
  total: [5, "int"],
  timestamp: [6, Timestamp],
  started: [7, Timestamp],
  completed: [8, Timestamp],
} as const satisfies Fields

const VertexLog = {
  vertex: [1, "string"],
  timestamp: [2, Timestamp],
  stream: [3, "int"],
  data: [4, "bytes"],
} as const satisfies Fields

const VertexWarning = {
  vertex: [1, "string"],
  level: [2, "int"],
  short: [3, "bytes"],
  detail: [4, "bytes", "many"],
  url: [5, "string"],
} as const satisfies Fields

export const StatusResponse = {
  vertexes: [1, Vertex, "many"],
  statuses: [2, VertexStatus, "many"],
  logs: [3, VertexLog, "many"],
  warnings: [4, VertexWarning, "many"],
} as const satisfies Fields

const UsageRecord = {
  id: [1, "string"],
  mutable: [2, "bool"],
  inUse: [3, "bool"],
  size: [4, "int"],
  created: [6, Timestamp],
  lastUsed: [7, Timestamp],
  usageCount: [8, "int"],
  description: [9, "string"],
  type: [10, "string"],
  shared: [11, "bool"],
  parents: [12, "string", "many"],
} as const satisfies Fields

export const DiskUsageResponse = { records: [1, UsageRecord, "many"] } as const satisfies Fields

export const PruneRequest = { all: [2, "bool"] } as const satisfies Fields

/** A prune responds with one such message for each record. */
export const PrunedRecord = UsageRecord

const Platform = { architecture: [1, "string"], os: [2, "string"], variant: [3, "string"] } as const satisfies Fields

const Version = { package: [1, "string"], version: [2, "string"], revision: [3, "string"] } as const satisfies Fields

const Worker = {
  id: [1, "string"],
  labels: [2, "string", "map"],
  platforms: [3, Platform, "many"],
  version: [5, Version],
} as const satisfies Fields

export const ListWorkersResponse = { workers: [1, Worker, "many"] } as const satisfies Fields

export const InfoResponse = { version: [1, Version] } as const satisfies Fields

export const PongResponse = {
  frontend: [1, { id: [1, "string"], enabled: [2, "bool"] }, "many"],
  workers: [3, Worker, "many"],
} as const satisfies Fields

export const BuildHistoryRequest = { isActive: [1, "bool"], ref: [2, "string"] } as const satisfies Fields

/** An event of the build history. `type` is 0 for a running build, and 1 for a finished one. */
export const BuildHistoryEvent = {
  type: [1, "int"],
  record: [
    2,
    {
      ref: [1, "string"],
      frontend: [2, "string"],
      attributes: [3, "string", "map"],
      error: [5, Status],
      created: [6, Timestamp],
      completed: [7, Timestamp],
      exporterResponse: [9, "string", "map"],
      generation: [12, "int"],
      cachedSteps: [15, "int"],
      totalSteps: [16, "int"],
      completedSteps: [17, "int"],
    },
  ],
} as const satisfies Fields

export const GatewaySolveRequest = {
  frontend: [2, "string"],
  options: [3, "string", "map"],
} as const satisfies Fields

const Result = { ref: [3, { id: [1, "string"] }], metadata: [10, "bytes", "map"] } as const satisfies Fields

export const GatewaySolveResponse = { result: [3, Result] } as const satisfies Fields

export const ReturnRequest = { result: [1, Result], error: [2, Status] } as const satisfies Fields

const Stat = {
  path: [1, "string"],
  mode: [2, "int"],
  uid: [3, "int"],
  gid: [4, "int"],
  size: [5, "int"],
  /** Nanoseconds since 1970. */
  modified: [6, "int"],
  target: [7, "string"],
} as const satisfies Fields

/**
 * A packet of fsutil's file transfer. `type` 0 describes a file, 1 asks for its data, 2 brings some, 3 ends, and 4 is
 * an error.
 */
export const Packet = {
  type: [1, "int"],
  stat: [2, Stat],
  id: [3, "int"],
  data: [4, "bytes"],
} as const satisfies Fields

export const BytesMessage = { data: [1, "bytes"] } as const satisfies Fields

/** Asks the client for a secret, or for an SSH agent. */
export const SecretRequest = { id: [1, "string"] } as const satisfies Fields

export const SecretResponse = { data: [1, "bytes"] } as const satisfies Fields

export const CredentialsRequest = { host: [1, "string"] } as const satisfies Fields

export const CredentialsResponse = { username: [1, "string"], secret: [2, "string"] } as const satisfies Fields
