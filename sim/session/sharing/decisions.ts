import type { ControlRequest } from "../../../nodes/manager/controlapi/request.ts"
import type { EngineRequest } from "../../docker/engine/engine-request.ts"
import type { EngineFault } from "../../docker/engine/fault.ts"
import type { Input } from "../../world/input.ts"

/**
 * What is kept of a value when a run is shared:
 *
 * - plain: all of it. Only numbers, booleans and the words of a fixed list can be plain.
 * - text: the words that are known to be harmless, in strings at any depth (`texts.ts`).
 * - hidden: its length.
 * - archive: of tar archives in base 64, the names and sizes of their files.
 * - login: the registry that an X-Registry-Auth is for.
 * - unlockKey: that it is the swarm's, if it is.
 */
export type Decision = "plain" | "text" | "hidden" | "archive" | "login" | "unlockKey"

/** The decisions allowed for a type. Free-form strings are never plain. */
type Allowed<A> = A extends string
  ? string extends A
    ? Exclude<Decision, "plain">
    : Decision
  : A extends number | boolean
    ? "plain"
    : Exclude<Decision, "plain">

type Member<Union, Tag extends PropertyKey, Name> = Union extends { readonly [T in Tag]: infer Names }
  ? Name extends Names
    ? Union
    : never
  : never

/** A decision for each field of each member of a union: a new member or field does not compile until it has one. */
type Decisions<Union, Tag extends keyof Union> = {
  readonly [Name in Union[Tag] & string]: {
    readonly [Field in Exclude<keyof Member<Union, Tag, Name>, Tag>]-?: FieldDecision<
      NonNullable<Member<Union, Tag, Name>[Field]>
    >
  }
}

type FieldDecision<A> = [A] extends [ControlRequest]
  ? typeof requests
  : [A] extends [EngineRequest]
    ? typeof engineRequests
    : [A] extends [EngineFault]
      ? "text"
      : Allowed<A>

const named = { name: "text" } as const
const filtered = { filters: "text" } as const
const changed = { name: "text", version: "plain", spec: "text" } as const
const attributed = { by: "hidden" } as const
const releasing = {
  ...attributed,
  after: "plain",
  preview: "plain",
  commit: "hidden",
  timeout: "plain",
  undo: "plain",
  rerunJobs: "plain",
  stopMigrations: "plain",
  skipChecks: "plain",
  duringUpload: "plain",
  user: "hidden",
  localNetworks: "text",
} as const
const onContainer = { containerId: "text" } as const

export const requests: Decisions<ControlRequest, "op"> = {
  "node.list": filtered,
  "node.inspect": named,
  "node.update": { ...changed, ...attributed },
  "node.remove": { ...named, ...attributed, force: "plain" },
  "node.admit": { secret: "hidden", availability: "plain", joinId: "text" },
  "node.renew": { nodeId: "text", lostMember: "plain" },
  "node.leave": { nodeId: "text" },
  "service.list": { ...filtered, status: "plain" },
  "service.inspect": { ...named, insertDefaults: "plain" },
  "service.create": { ...attributed, spec: "text" },
  "service.update": { ...changed, ...attributed, rollback: "plain", authFrom: "plain" },
  "service.restore": { ...named, ...attributed, revision: "plain" },
  "service.remove": { ...named, ...attributed },
  "pull.targets": named,
  "pull.note": { ...named, node: "text", image: "text", slots: "text" },
  "job.control": { ...named, action: "plain" },
  "stack.deploy": {
    ...releasing,
    stack: "text",
    variables: "text",
    prune: "plain",
    rotate: "plain",
    keepImages: "plain",
  },
  "stack.rollback": { ...releasing, ...named, to: "plain" },
  "stack.history": { ...named, undone: "plain", verdicts: "plain", waiter: "plain", failsFast: "plain" },
  "image.find": { repository: "text", layers: "text" },
  "image.announce": { image: "text" },
  "image.report": { ...named, createdAt: "text", member: "plain", holds: "plain", problem: "text" },
  "task.list": filtered,
  "task.inspect": named,
  "network.list": filtered,
  "network.inspect": { ...named, node: "text", verbose: "plain", usage: "plain" },
  "network.create": { spec: "text" },
  "network.remove": named,
  "secret.list": filtered,
  "secret.inspect": named,
  "secret.create": { spec: "text" },
  "secret.update": changed,
  "secret.remove": named,
  "config.list": filtered,
  "config.inspect": named,
  "config.create": { spec: "text" },
  "config.update": changed,
  "config.remove": named,
  "volume.homes": { ...named, stack: "text" },
  "volume.default": { policy: "plain" },
  "volume.use": { ...named, ...attributed, node: "text", empty: "plain" },
  "volume.move": { ...named, node: "text", verify: "plain" },
  "volume.forget": named,
  "volume.import": { ...named, ...attributed, node: "text", id: "text" },
  "volume.cancel": named,
  "data.restore": { ...attributed, node: "text", copies: "text", restarts: "text" },
  "data.restored": {},
  "swarm.inspect": {},
  "swarm.unlockkey": {},
  "swarm.update": {
    secrets: "hidden",
    version: "plain",
    spec: "text",
    rotateWorkerToken: "plain",
    rotateManagerToken: "plain",
    rotateUnlockKey: "plain",
  },
  explain: named,
  capacity: { service: "text" },
  why: named,
  history: { service: "text", since: "plain", limit: "plain" },
  rebalance: { ...attributed, moves: "plain", dryRun: "plain" },
  "backup.record": { ...attributed, nodeId: "text" },
  plan: { requests: "text" },
  "swarm.info": {},
}

export const engineRequests: Decisions<EngineRequest, "op"> = {
  create: { ...onContainer, container: "text", settings: "text", files: "archive" },
  kill: { ...onContainer, signal: "text" },
  stop: { ...onContainer, signal: "text", grace_ms: "plain" },
  start: onContainer,
  pause: onContainer,
  unpause: onContainer,
  rename: { ...onContainer, name: "text" },
  update: { ...onContainer, container: "text", settings: "text" },
  networks: { ...onContainer, networks: "text", settings: "text" },
  plugins: { plugins: "text" },
  exec: {
    ...onContainer,
    execId: "text",
    argv: "text",
    tty: "plain",
    stdin: "plain",
    privileged: "plain",
    user: "text",
    directory: "text",
    env: "text",
  },
  fault: { fault: "text" },
  visit: { ...onContainer, request: "text" },
  connect: { ...onContainer, id: "text", port: "plain" },
  // The data is hidden, because any protocol may have a password in it.
  send: { id: "text", data: "hidden" },
  disconnect: { id: "text" },
  // Typed keys arrive one by one, and `cleaner.ts` joins them into lines.
  input: { id: "text", data: "text", ends: "plain" },
  resize: { id: "text", rows: "plain", columns: "plain" },
  extract: { ...onContainer, path: "text", archive: "archive", appends: "plain" },
  remove: { ...onContainer, volumes: "plain" },
  pull: { image: "text", auth: "login" },
  // `cleaner.ts` puts the pieces together, and hides them as an archive.
  upload: { id: "text", size: "plain", data: "hidden" },
  "make-image": {
    parent: "text",
    settings: "text",
    step: "text",
    layer: "text",
    author: "text",
    reference: "text",
    isCache: "plain",
  },
  "load-image": { description: "text", layers: "archive", references: "text" },
  "push-image": { id: "text", reference: "text", auth: "login" },
  "tag-image": { id: "text", reference: "text" },
  "remove-image": { id: "text", reference: "text" },
  "create-volume": { volume: "text", archive: "archive" },
  "install-copies": { copies: "text" },
  "remove-volume": { ...named, isWished: "plain" },
  "create-network": { network: "text" },
  "remove-network": { id: "text" },
}

const onHost = { host: "text" } as const
const opening = { client: "plain", address: "text", port: "plain", timeout_ms: "plain" } as const
const http = { request: "text", headers: "hidden" } as const

export const inputs: Decisions<Input, "type"> = {
  request: { ...onHost, request: requests },
  init: { ...onHost, request: "text" },
  join: { ...onHost, request: "text" },
  restore: { ...onHost, request: "text", backup: "hidden" },
  "upload-status": { ...onHost, query: "text" },
  download: { ...onHost, image: "text", hash: "text" },
  upload: { ...onHost, image: "text", hash: "text", data: "hidden" },
  leave: { ...onHost, force: "plain" },
  unlock: { ...onHost, key: "unlockKey" },
  update: { ...onHost, update: "text" },
  logs: { ...onHost, reader: "plain", selector: "text", options: "text" },
  "logs-taken": { reader: "plain", ticket: "text" },
  "logs-stop": { reader: "plain" },
  engine: { ...onHost, request: engineRequests },
  "port-connect": opening,
  "port-send": { client: "plain", data: "hidden" },
  "port-request": { client: "plain", ...http },
  "port-traffic": { ...opening, ...http, rate: "plain" },
  "port-close": { client: "plain" },
  crash: onHost,
  stop: { ...onHost, clean: "text" },
  "shut-down": { ...onHost, clean: "text" },
  start: onHost,
  isolate: onHost,
  remove: onHost,
  create: { ...onHost, size: "text" },
  cut: { a: "text", b: "text", oneWay: "plain" },
  link: { a: "text", b: "text", oneWay: "plain", latency_ms: "plain", loss: "plain", bandwidth: "plain" },
  "heal-link": { a: "text", b: "text" },
  "ignored-names": { names: "text" },
  heal: {},
  rejoin: onHost,
  skip: { span_ms: "plain" },
  messages: { message: "text", effect: "plain", count: "plain", share: "plain", late_ms: "plain" },
  freeze: { ...onHost, isKilled: "plain" },
  thaw: onHost,
  clock: { ...onHost, step_ms: "plain" },
  cpu: { ...onHost, work_us: "plain" },
  disk: { ...onHost, fsync_ms: "plain", full: "plain", torn: "plain" },
  conditions: { loss: "plain", duplication: "plain", delay: "plain", reorder: "plain" },
  "transfer-leadership": onHost,
  attach: { ...onHost, attachments: "text" },
}

/** Whether an input is a known one, with numbers and words of fixed lists where they belong. */
export function hasDecisions(input: Input): boolean {
  return isMember(input, "type", inputs)
}

function isMember(value: object, tag: string, table: object): boolean {
  const { [tag]: name, ...fields } = value as Readonly<Record<string, unknown>>
  if (typeof name !== "string" || !Object.hasOwn(table, name)) return false
  const decisions = (table as Readonly<Record<string, Readonly<Record<string, unknown>>>>)[name] ?? {}
  return Object.entries(fields).every(([field, given]) => {
    const decision = Object.hasOwn(decisions, field) ? decisions[field] : undefined
    if (typeof decision === "object" && decision !== null)
      return typeof given === "object" && given !== null && isMember(given, "op", decision)
    if (decision !== "plain") return decision !== undefined
    return typeof given === "string" ? /^[\w-]{1,40}$/.test(given) : given === null || typeof given !== "object"
  })
}
