import { sentence } from "../../../../nodes/protocol/history.ts"
import { Cluster } from "../../../../sim/index.ts"

export const onWorkers = "placement: { constraints: [node.role == worker] }"

/** Three managers and two workers with the stack "s". */
export function deployed(services: string, { converge = true } = {}) {
  const cluster = new Cluster({ seed: 1, managers: 3, workers: 2 })
  cluster.deploy({ text: `services: { ${services} }` }, "s")
  if (converge) cluster.converge()
  return cluster
}

/** The lines of `drydock why`, without times. */
export const why = (cluster: Cluster, name: string) =>
  cluster.request({ op: "why", name }).Statements.map((one) => "  ".repeat(one.Depth) + sentence(one))

export const history = (cluster: Cluster, service?: string) =>
  cluster.request({ op: "history", ...(service && { service }), limit: 10_000 }).Events.map((one) => sentence(one))

export function setContainer(cluster: Cluster, name: string, change: object) {
  cluster.updateService(name, (spec) => ({
    ...spec,
    TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: { ...spec.TaskTemplate.ContainerSpec, ...change } },
  }))
}
