import type { Millis } from "../../core/instant.ts"

/** How a new release of an image turns out: it works, exits when it starts, runs and answers nobody, or no registry has it. */
export type Release = "good" | "exits" | "hangs" | "missing"

/** What an update changes: the image, by its reference or by how it turns out. */
export interface ServiceChange {
  readonly image?: string
  readonly release?: Release
}

/**
 * One thing that happens to a cluster, with the words of docker and `drydock machine`. Services are named as in the stack file; a node is named, or is
 * `leader`, or `node of vote.1`.
 *
 * @example [{ crash: "node of db.1" }, { wait: 30_000 }, { start: "worker1" }]
 */
export type Action =
  | { readonly crash: string }
  | { readonly stop: string }
  | { readonly start: string }
  /** The engine of a node ends, with its containers, and the node itself goes on. */
  | { readonly "stop engine": string }
  | { readonly "start engine": string }
  | { readonly drain: string }
  | { readonly pause: string }
  | { readonly activate: string }
  /** Cuts these nodes, together, off from all others. */
  | { readonly isolate: ReadonlyArray<string> }
  /** Undoes every cut. */
  | { readonly heal: true }
  /** All nodes lose power at once and come back. */
  | { readonly restart: "all" }
  | { readonly update: Readonly<Record<string, ServiceChange>> }
  | { readonly scale: Readonly<Record<string, number>> }
  /** Their programs end with an error again and again for so long, as they do while something that they need is gone. */
  | { readonly fail: Readonly<Record<string, Millis>> }
  | { readonly wait: Millis }

type KeyOf<One> = One extends unknown ? keyof One : never
export type ActionKind = KeyOf<Action>

/** What a step of each kind is done to: services or nodes that it names, or everything. */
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
  heal: "all",
  restart: "all",
  update: "services",
  scale: "services",
  fail: "services",
  wait: "nothing",
}

/** What a step is done to, as it names it. */
export interface Target {
  readonly reach: (typeof reach)[ActionKind]
  /** Of the services or nodes; a node may also be `leader` or `node of vote.1`. */
  readonly names: ReadonlyArray<string>
}

export function targetOf(step: Action): Target {
  const [kind = "", value] = Object.entries(step)[0] ?? []
  if (!Object.hasOwn(reach, kind)) throw unknownAction(step as never)
  const own = reach[kind as ActionKind]
  if (own === "services") return { reach: own, names: Object.keys(value) }
  return { reach: own, names: own === "nodes" ? [value].flat() : [] }
}

/** For a step that has none of the kinds, although its type says that it has. */
export const unknownAction = (step: never): Error => new Error(`unknown kind of step: ${JSON.stringify(step)}`)
