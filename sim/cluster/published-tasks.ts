import type { ClusterStore } from "../../core/store/store.ts"
import { isUp, type SimulatedContainer } from "../../machine/engine/container.ts"
import type { SimulatedEngine } from "../../machine/engine/simulated-engine.ts"
import { serviceIdLabel, taskIdLabel } from "../../nodes/agent/container-request.ts"

interface TaskHost {
  readonly running: boolean
  readonly engine: SimulatedEngine
}

export interface PublishedTask<Host> {
  readonly service: string
  readonly host: Host
  readonly container: SimulatedContainer
  /** The container's own port. */
  readonly target: number
}

/** The tasks that answer behind a port that a service publishes, as a manager's store has it. */
export function publishedTasks<Host extends TaskHost>(
  hosts: ReadonlyArray<Host>,
  store: Pick<ClusterStore, "all"> | undefined,
  port: number,
  now: number,
): ReadonlyArray<PublishedTask<Host>> {
  for (const { ID, Spec, Endpoint } of store?.all("services") ?? []) {
    const target = Endpoint?.Ports?.find(({ PublishedPort }) => PublishedPort === port)?.TargetPort
    if (target === undefined) continue
    return hosts.flatMap((host) =>
      (host.running ? host.engine.containers() : [])
        .filter(({ State, Request }) => isUp(State) && Request.labels[serviceIdLabel] === ID)
        .filter(({ Request }) => Request.labels[taskIdLabel] !== undefined)
        .filter(({ Id }) => host.engine.servers.listens(now, Id, target, [target]))
        .map((container) => ({ service: Spec.Name, host, container, target })),
    )
  }
  return []
}
