import type { GoType } from "../../../core/go/json/types.ts"
import { ClusterSpec } from "../../../core/model/cluster.ts"
import { NetworkCreate } from "../../../core/model/network.ts"
import { NodeSpec } from "../../../core/model/node.ts"
import { ConfigSpec, SecretSpec } from "../../../core/model/secrets-and-configs.ts"
import { ServiceSpec } from "../../../core/model/service.ts"
import type { ControlRequest } from "../../../nodes/manager/controlapi/request.ts"
import type { EngineRequest } from "../../docker/engine/engine-request.ts"
import type { Input } from "../../world/input.ts"
import * as fields from "./fields.ts"

/** The decisions allowed for a type. Only numbers, booleans and the words of a fixed list can be plain. */
type Allowed<A> = [A] extends [number | boolean]
  ? "plain"
  : [A] extends [string]
    ? string extends A
      ? Exclude<fields.Rule, "plain">
      : "plain"
    : Exclude<fields.Decision, "plain">

type Member<Union, Tag extends PropertyKey, Name> = Union extends { readonly [T in Tag]: infer Names }
  ? Name extends Names
    ? Union
    : never
  : never

/** A decision for each field of each member of a union: a new member or field does not compile until it has one. */
type Decisions<Union, Tag extends keyof Union> = {
  readonly [Name in Union[Tag] & string]: {
    readonly [Field in Exclude<keyof Member<Union, Tag, Name>, Tag>]-?: Allowed<
      NonNullable<Member<Union, Tag, Name>[Field]>
    >
  }
}

const plain = <Field extends string>(...names: ReadonlyArray<Field>): Record<Field, "plain"> =>
  Object.fromEntries(names.map((name) => [name, "plain"])) as Record<Field, "plain">

const named = { name: "reference" } as const
const filtered = { filters: "lookup" } as const
const changed = (spec: GoType<unknown>) => ({ ...named, version: "plain", spec }) as const
const attributed = { by: "omitted" } as const
const releasing = {
  ...attributed,
  ...plain("after", "preview", "timeout", "undo", "rerunJobs", "stopMigrations", "skipChecks", "duringUpload"),
  commit: "value",
  user: "value",
  localNetworks: "name",
} as const
const onContainer = { containerId: "reference" } as const
const ofContainer = { container: fields.container, settings: fields.containerSettings } as const

export const requests: Decisions<ControlRequest, "op"> = {
  "node.list": filtered,
  "node.inspect": named,
  "node.update": { ...changed(NodeSpec), ...attributed },
  "node.remove": { ...named, ...attributed, force: "plain" },
  "node.admit": { secret: "marked", availability: "plain", joinId: "value" },
  "node.renew": { nodeId: "reference", lostMember: "plain" },
  "node.leave": { nodeId: "reference" },
  "service.list": { ...filtered, status: "plain" },
  "service.inspect": { ...named, insertDefaults: "plain" },
  "service.create": { ...attributed, spec: ServiceSpec },
  "service.update": { ...changed(ServiceSpec), ...attributed, rollback: "plain", authFrom: "plain" },
  "service.restore": { ...named, ...attributed, revision: "plain" },
  "service.remove": { ...named, ...attributed },
  "pull.targets": named,
  "pull.note": { ...named, node: "reference", image: "reference", slots: "value" },
  "job.control": { ...named, action: "plain" },
  "stack.deploy": {
    ...releasing,
    stack: fields.stack,
    // A dollar sign in a password makes the rest of it a blank variable.
    variables: { Set: "name", Blank: "value", Secret: "name" },
    ...plain("prune", "rotate", "keepImages"),
  },
  "stack.rollback": { ...releasing, ...named, to: "plain" },
  "stack.history": { ...named, undone: "plain", verdicts: "plain", waiter: "plain", failsFast: "plain" },
  "image.find": { repository: "reference", layers: "marked" },
  "image.announce": { image: "unshared" },
  "image.report": { ...named, createdAt: "value", member: "plain", holds: "plain", problem: "value" },
  "task.list": filtered,
  "task.inspect": named,
  "network.list": filtered,
  "network.inspect": { ...named, node: "reference", verbose: "plain", usage: "plain" },
  "network.create": { spec: NetworkCreate },
  "network.remove": named,
  "secret.list": filtered,
  "secret.inspect": named,
  "secret.create": { spec: SecretSpec },
  "secret.update": changed(SecretSpec),
  "secret.remove": named,
  "config.list": filtered,
  "config.inspect": named,
  "config.create": { spec: ConfigSpec },
  "config.update": changed(ConfigSpec),
  "config.remove": named,
  "volume.homes": { ...named, stack: "reference" },
  "volume.default": { policy: "plain" },
  "volume.use": { ...named, ...attributed, node: "reference", empty: "plain" },
  "volume.move": { ...named, node: "reference", verify: "plain" },
  "volume.forget": named,
  "volume.import": { ...named, ...attributed, node: "reference", id: "value" },
  "volume.cancel": named,
  "data.restore": { ...attributed, node: "reference", copies: "unshared", restarts: "unshared" },
  "data.restored": {},
  "swarm.inspect": {},
  "swarm.unlockkey": {},
  "swarm.update": {
    secrets: "unshared",
    spec: ClusterSpec,
    ...plain("version", "rotateWorkerToken", "rotateManagerToken", "rotateUnlockKey"),
  },
  explain: named,
  capacity: { service: "reference" },
  why: named,
  history: { service: "reference", since: "plain", limit: "plain" },
  rebalance: { ...attributed, moves: "plain", dryRun: "plain" },
  "backup.record": { ...attributed, nodeId: "reference" },
  plan: { requests: "request" },
  "swarm.info": {},
}

export const engineRequests: Decisions<EngineRequest, "op"> = {
  create: { containerId: "name", ...ofContainer, files: "archive" },
  kill: { ...onContainer, signal: "word" },
  stop: { ...onContainer, signal: "word", grace_ms: "plain" },
  start: onContainer,
  pause: onContainer,
  unpause: onContainer,
  rename: { ...onContainer, name: "name" },
  update: { ...onContainer, ...ofContainer },
  networks: { ...onContainer, networks: fields.containerNetwork, settings: fields.containerSettings },
  plugins: { plugins: { Id: "name", Name: "name", Reference: "name", Type: "plain", Env: "variable" } },
  exec: {
    ...onContainer,
    execId: "name",
    argv: "command",
    ...plain("tty", "stdin", "privileged"),
    user: "setting",
    directory: "setting",
    env: "variable",
  },
  fault: { fault: fields.fault },
  visit: { ...onContainer, request: fields.httpRequest },
  connect: { ...onContainer, id: "value", port: "plain" },
  send: { id: "value", data: "stream" },
  disconnect: { id: "value" },
  input: { id: "reference", data: "stream", ends: "plain" },
  resize: { id: "reference", rows: "plain", columns: "plain" },
  extract: { ...onContainer, path: "path", archive: "archive", appends: "plain" },
  remove: { ...onContainer, volumes: "plain" },
  pull: { image: "name", auth: "login" },
  // `shared-session.ts` puts the pieces together before it decides about their files.
  upload: { id: "marked", size: "plain", data: "stream" },
  "make-image": {
    parent: "reference",
    settings: fields.imageSettings,
    step: {},
    layer: { ...onContainer, digest: "omitted", archive: "archive", upload: "marked" },
    author: "setting",
    reference: "name",
    isCache: "plain",
  },
  // `shared-session.ts` keeps the description and layers only together, because one has the digests of the others.
  "load-image": { description: "value", layers: "archive", references: "name" },
  "push-image": { id: "reference", reference: "name", auth: "login" },
  "tag-image": { id: "reference", reference: "name" },
  "remove-image": { id: "reference", reference: "reference" },
  "create-volume": { volume: fields.localVolume, archive: "archive" },
  "install-copies": { copies: "unshared" },
  "remove-volume": { ...named, isWished: "plain" },
  "create-network": { network: fields.localNetwork },
  "remove-network": { id: "reference" },
}

const onHost = { host: "name" } as const
const between = { a: "name", b: "name" } as const
const opening = { client: "plain", address: "name", port: "plain", timeout_ms: "plain" } as const
const http = { request: fields.httpRequest, headers: "lookup" } as const

export const inputs: Decisions<Input, "type"> = {
  request: { ...onHost, request: "request" },
  init: { ...onHost, request: { ...fields.addresses, spec: ClusterSpec, defaultAddrPool: "name" } },
  join: { ...onHost, request: { ...fields.addresses, remoteAddrs: "name", token: "key" } },
  restore: { ...onHost, request: fields.addresses, backup: "unshared" },
  "upload-status": { ...onHost, query: "unshared" },
  download: { ...onHost, image: "reference", hash: "unshared" },
  upload: { ...onHost, image: "reference", hash: "unshared", data: "unshared" },
  leave: { ...onHost, force: "plain" },
  unlock: { ...onHost, key: "key" },
  update: { ...onHost, update: { spec: ClusterSpec } },
  logs: { ...onHost, reader: "plain", selector: { services: "reference", tasks: "reference" }, options: {} },
  "logs-taken": { reader: "plain", ticket: "value" },
  "logs-stop": { reader: "plain" },
  engine: { ...onHost, request: "engineRequest" },
  "port-connect": opening,
  "port-send": { client: "plain", data: "stream" },
  "port-request": { client: "plain", ...http },
  "port-traffic": { ...opening, ...http, rate: "plain" },
  "port-close": { client: "plain" },
  crash: onHost,
  stop: { ...onHost, clean: {} },
  "shut-down": { ...onHost, clean: {} },
  start: onHost,
  isolate: onHost,
  remove: onHost,
  create: { ...onHost, size: "name" },
  cut: { ...between, oneWay: "plain" },
  link: { ...between, oneWay: "plain", latency_ms: "plain", loss: "plain", bandwidth: "plain" },
  "heal-link": between,
  "ignored-names": { names: "name" },
  heal: {},
  rejoin: onHost,
  skip: { span_ms: "plain" },
  messages: { message: "name", effect: "plain", count: "plain", share: "plain", late_ms: "plain" },
  freeze: { ...onHost, isKilled: "plain" },
  thaw: onHost,
  clock: { ...onHost, step_ms: "plain" },
  cpu: { ...onHost, work_us: "plain" },
  disk: { ...onHost, fsync_ms: "plain", full: "plain", torn: "plain" },
  conditions: { loss: "plain", duplication: "plain", delay: "plain", reorder: "plain" },
  "transfer-leadership": onHost,
  attach: { ...onHost, attachments: "unshared" },
}

type Table = Readonly<Record<string, Readonly<Record<string, fields.Decision>>>>

/** The decisions about the fields of an input or a request, by its type or op. Undefined if that is unknown. */
export function decisionsOf(kind: "input" | "request" | "engineRequest", name: unknown): Table[string] | undefined {
  const table: Table = { input: inputs, request: requests, engineRequest: engineRequests }[kind]
  return typeof name === "string" && Object.hasOwn(table, name) ? table[name] : undefined
}
