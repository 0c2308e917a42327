/** The stages of a task's life on a network, in their usual order. Each says whether the task gets new connections. */
export type EndpointState =
  /** The task has an address, but is not healthy yet. It gets no connections. */
  | "preparing"
  /** A Compose project's task is not healthy yet. It gets connections only while its service has no healthy task. */
  | "starting"
  /** As "starting", but on the ingress network. It gets no connections, but clients wait for it if no task serves. */
  | "awaited"
  /** The task is running and healthy, and gets connections. */
  | "serving"
  /** The task is unhealthy, or its host is shutting down. It gets connections only if no other task can take them. */
  | "withdrawn"
  /** The task has been running, and is about to stop. It gets no new connections. */
  | "stopping"
  /** The task's node is down. If its host still answers probes, the task gets connections while no other one serves. */
  | "lost"

/** A state as it is sent to the nodes. Write these fields with `encodeState`, and read them with `stateOf`. */
export interface EncodedState {
  readonly isActive: boolean
  readonly hasServed?: true
  readonly isStarting?: true
  readonly isAwaited?: true
  readonly isWithdrawn?: true
  /** Set in the state "lost". The task keeps these additional names while no other container has them. */
  readonly lost?: { readonly names: ReadonlyArray<string> }
}

const encodings: Readonly<Record<Exclude<EndpointState, "lost">, EncodedState>> = {
  preparing: { isActive: false },
  starting: { isActive: false, isStarting: true },
  awaited: { isActive: false, isAwaited: true },
  serving: { isActive: true },
  withdrawn: { isActive: true, isWithdrawn: true },
  stopping: { isActive: false, hasServed: true },
}

/** The fields of a state. `names` are the additional names of a lost task. */
export const encodeState = (state: EndpointState, names: ReadonlyArray<string> = []): EncodedState =>
  state === "lost" ? { ...encodings.stopping, lost: { names } } : encodings[state]

export function stateOf(fields: EncodedState): EndpointState {
  if (fields.isActive) return fields.isWithdrawn ? "withdrawn" : "serving"
  if (fields.lost) return "lost"
  if (fields.hasServed) return "stopping"
  if (fields.isStarting) return "starting"
  return fields.isAwaited ? "awaited" : "preparing"
}

const isIn =
  (...states: ReadonlyArray<EndpointState>) =>
  (fields: EncodedState): boolean =>
    states.includes(stateOf(fields))

/** Whether a task runs, and is neither about to stop nor on a node that is down. */
export const isActive = isIn("serving", "withdrawn")

/** Whether a task has been healthy, now or earlier. */
export const hasBeenHealthy = isIn("serving", "withdrawn", "stopping", "lost")

/** Whether a task gets new connections, at least if no better one can take them. */
export const mayGetConnections = isIn("starting", "serving", "withdrawn", "lost")
