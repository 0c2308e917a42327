import type { Millis } from "../core/instant.ts"

/** How a new release of an image behaves: it works, exits at its start, does not respond, or does not exist. */
export type Release = "good" | "exits" | "hangs" | "missing"

/** What an update changes: the image, given by its reference or by how the release behaves. */
export interface ServiceChange {
  readonly image?: string
  readonly release?: Release
  /** Makes the update a canary, which updates only this many replicas. */
  readonly canary?: number
}

type ByService<Value> = Readonly<Record<string, Value>>

/**
 * One thing that happens to a cluster or to its traffic, named as in docker and `drydock machine`. file/schema.ts
 * describes each kind. Services are named as in the stack file, nodes by a selector.
 *
 * @example [{ crash: "node of db.1" }, { wait: 30_000 }, { start: "worker1" }]
 */
export type Action =
  | { readonly crash: string }
  | { readonly stop: string }
  | { readonly start: string }
  | { readonly "stop engine": string }
  | { readonly "start engine": string }
  | { readonly drain: string }
  | { readonly pause: string }
  | { readonly activate: string }
  | { readonly isolate: ReadonlyArray<string> }
  | { readonly heal: true }
  | { readonly restart: "all" }
  | { readonly reboot: { readonly nodes: string; readonly down_ms: Millis; readonly drain: boolean } }
  | { readonly update: ByService<ServiceChange> }
  | { readonly rollback: string }
  | { readonly rotate: string }
  | { readonly run: string }
  | { readonly scale: ByService<number> }
  | { readonly fail: ByService<Millis> }
  | { readonly wait: Millis }
  | TrafficAction

/** The actions that change the traffic, and nothing in the cluster. */
export type TrafficAction =
  | { readonly slow: ByService<Millis> }
  | { readonly load: ByService<{ readonly rate: number; readonly over_ms: Millis }> }
  /** Sets the time of day, in milliseconds since midnight. */
  | { readonly clock: Millis }

type KeyOf<One> = One extends unknown ? keyof One : never
export type ActionKind = KeyOf<Action>

/** The name by which `rotate` refers to the swarm's own root certificate. */
export const rootCertificate = "swarm CA"

/** What each kind of action applies to: the services or nodes that it names, the whole cluster, or nothing. */
const reach: Readonly<Record<ActionKind, "services" | "nodes" | "all" | "nothing">> = {
  crash: "nodes",
  stop: "nodes",
  start: "nodes",
  "stop engine": "nodes",
  "start engine": "nodes",
  drain: "nodes",
  pause: "nodes",
  activate: "nodes",
  isolate: "nodes",
  reboot: "nodes",
  heal: "all",
  restart: "all",
  rotate: "all",
  update: "services",
  rollback: "services",
  run: "services",
  scale: "services",
  fail: "services",
  slow: "services",
  load: "services",
  wait: "nothing",
  clock: "nothing",
}

/** What an action applies to. */
export interface Target {
  readonly reach: (typeof reach)[ActionKind]
  /** Names of services, or selectors of nodes. */
  readonly names: ReadonlyArray<string>
}

export function targetOf(action: Action): Target {
  const [kind = "", value] = Object.entries(action)[0] ?? []
  if (!Object.hasOwn(reach, kind)) throw unknownAction(action as never)
  const own = reach[kind as ActionKind]
  if (own === "services") return { reach: own, names: typeof value === "string" ? [value] : Object.keys(value) }
  return { reach: own, names: own !== "nodes" ? [] : "reboot" in action ? [action.reboot.nodes] : [value].flat() }
}

/** The error for an action of no known kind, which its type should rule out. */
export const unknownAction = (action: never): Error => new Error(`unknown kind of step: ${JSON.stringify(action)}`)

/** Which nodes are meant: `worker1`, `leader`, `all`, `managers`, `workers`, `zone=a`, `node of vote.1`. */
export type Selector =
  | { readonly by: "name" | "leader" | "all" | "managers" | "workers" }
  | { readonly by: "label"; readonly key: string; readonly value: string }
  | { readonly by: "task"; readonly service: string; readonly slot: number | undefined }

export function selectorOf(text: string): Selector {
  if (text === "leader" || text === "all" || text === "managers" || text === "workers") return { by: text }
  const [, service, slot] = /^node of (.+?)(?:\.(\d+))?$/.exec(text) ?? []
  if (service !== undefined) return { by: "task", service, slot: slot === undefined ? undefined : Number(slot) }
  const [, key, value = ""] = /^(?:(?:node|engine)\.labels\.)?([^\s=]+)\s*==?\s*(.*)$/.exec(text) ?? []
  return key === undefined ? { by: "name" } : { by: "label", key, value }
}
