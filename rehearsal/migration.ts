import type { Inventory } from "../client/migrate/inventory.ts"
import type { ServiceMove, StackGroup } from "../client/migrate/plan.ts"
import { eligibleNodes, networkSpec, parked, translate } from "../client/migrate/specs.ts"
import type { Node } from "../client/types.ts"
import type { ServiceSpec } from "../core/model/service.ts"
import { RequestError, TimeoutError } from "../sim/cluster/errors.ts"
import { Simulation } from "../sim/cluster/simulation.ts"
import { standInCheck } from "../sim/docker/engine/containers/stand-in.ts"

export interface Simulated {
  readonly refusals: ReadonlyArray<string>
  /**
   * The time from each service's creation until all its tasks run, if its program is ready at the first health check.
   */
  readonly start_ms: ReadonlyMap<string, number>
}

/**
 * Starts the services in the plan's order in a simulated swarm of the same hosts, to see whether Drydock accepts each,
 * and finds capacity for its tasks.
 */
export function simulate(inventory: Inventory, groups: ReadonlyArray<StackGroup>): Simulated {
  const cluster = clusterLike(inventory.nodes)
  const refusals: Array<string> = []
  const start_ms = new Map<string, number>()
  const attempt = (name: string, act: () => void): void => {
    try {
      act()
    } catch (error) {
      if (!(error instanceof RequestError || error instanceof TimeoutError)) throw error
      refusals.push(`${name}, in the simulation: ${error.message}`)
    }
  }
  for (const network of inventory.networks.filter(({ Ingress }) => !Ingress))
    attempt(`network ${network.Name}`, () => cluster.request({ op: "network.create", spec: networkSpec(network) }))
  const rank = ({ order }: ServiceMove): number => Number(order !== "start-first")
  for (const move of groups.flatMap(({ services }) => services.toSorted((a, b) => rank(a) - rank(b)))) {
    const service = inventory.services.find(({ ID }) => ID === move.id)
    if (service === undefined) continue
    const spec = outline(translate(service, inventory, inventory), inventory.nodes)
    attempt(move.name, () => {
      cluster.createService(move.hosts.length === 0 ? parked(spec) : spec)
      start_ms.set(move.name, timeToRun(cluster, move))
    })
  }
  return { refusals, start_ms }
}

function timeToRun(cluster: Simulation, { name, hosts }: ServiceMove): number {
  const begun = cluster.now
  while (cluster.running(name).length < hosts.length) {
    const tasks = cluster.tasks(name)
    const reason = tasks.find(({ Status }) => Status.Err)?.Status.Err
    const isStuck = !tasks.some(({ Status }) => Status.State === "starting")
    if (cluster.now - begun > (isStuck ? 60_000 : 3_600_000)) throw new TimeoutError(reason ?? "its tasks do not start")
    cluster.run(250)
  }
  return cluster.now - begun
}

/**
 * A simulated cluster with nodes of the same sizes, named by node ID. One manager is enough, because constraints are
 * evaluated against the real nodes.
 */
const clusterLike = (nodes: ReadonlyArray<Node>): Simulation =>
  new Simulation({
    seed: "migrate",
    nodes: nodes.map(({ ID }, index) => ({ name: ID, role: index === 0 ? "manager" : "worker" })),
    sizes: Object.fromEntries(
      nodes.map(
        ({
          ID,
          Description: {
            Resources: { NanoCPUs, MemoryBytes },
          },
        }) => [ID, { NanoCPUs, MemoryBytes }],
      ),
    ),
  })

/** The parts of a spec that decide where and when it runs. Its program and its files are not simulated. */
function outline(Spec: ServiceSpec, nodes: ReadonlyArray<Node>): ServiceSpec {
  const { ContainerSpec: { Healthcheck } = {}, Resources, Placement, Networks = [] } = Spec.TaskTemplate
  const { GenericResources: _, ...Reservations } = Resources?.Reservations ?? {}
  const eligible = eligibleNodes({ Spec }, nodes)
  const isChecked = Healthcheck?.Test !== undefined && Healthcheck.Test[0] !== "NONE"
  return {
    ...Spec,
    TaskTemplate: {
      ContainerSpec: {
        Image: "busybox",
        Args: ["sleep", "365d"],
        ...(isChecked && { Healthcheck: { ...Healthcheck, Test: ["CMD", standInCheck] } }),
      },
      Resources: { Reservations },
      Placement: {
        MaxReplicas: Placement?.MaxReplicas ?? 0,
        Constraints: nodes.filter((node) => !eligible.includes(node)).map(({ ID }) => `node.hostname!=${ID}`),
      },
      Networks,
    },
  }
}
