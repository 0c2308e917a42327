import { containerRuns } from "../../sim/cluster/convergence/tasks.ts"
import type { TaskView } from "../../sim/cluster/lookup.ts"
import type { Simulation } from "../../sim/cluster/simulation.ts"

/** How a run has ended, as sorted lines. An exported test asserts these. */
export interface Outcome {
  /** The names of the hosts that are down. */
  readonly down: ReadonlyArray<string>
  /** "worker1 worker active". Empty while no manager is up. */
  readonly nodes: ReadonlyArray<string>
  /** "shop_vote worker1 nginx:1.28". Empty while no manager is up. */
  readonly tasks: ReadonlyArray<string>
}

/** The tasks that `running()` of `drydock/sim` gives. */
export function runningTasks(cluster: Simulation): ReadonlyArray<TaskView> {
  if (cluster.world.bestStore() === undefined) return []
  return cluster.running().filter((task) => {
    const host = cluster.world.host(task.NodeID ?? "")
    return host !== undefined && containerRuns(host, task)
  })
}

export function outcomeOf(cluster: Simulation): Outcome {
  const store = cluster.world.bestStore()
  const lineOf = (task: TaskView): string => {
    const service = store?.get("services", task.ServiceID)?.Spec.Name
    return `${service} ${cluster.hostOf(task)} ${task.Spec.ContainerSpec?.Image?.split("@")[0]}`
  }
  return {
    down: cluster.world.hosts.flatMap(({ name, running }) => (running ? [] : name)).sort(),
    nodes: Array.from(store?.all("nodes") ?? [], ({ Description, Spec }) =>
      [Description.Hostname, Spec.Role, Spec.Availability].join(" "),
    ).sort(),
    tasks: runningTasks(cluster).map(lineOf).sort(),
  }
}

/** The lines of a test that compute what `outcomeOf` does, and compare it. */
export function assertionsOf({ down, nodes, tasks }: Outcome): ReadonlyArray<string> {
  const assertion = (name: string, expected: ReadonlyArray<string>): ReadonlyArray<string> =>
    expected.length === 0
      ? [`assert.deepEqual(${name}, [])`]
      : [`assert.deepEqual(${name}.sort(), [`, ...expected.map((line) => `  ${JSON.stringify(line)},`), "])"]
  const ofHosts = [
    "const down = cluster.world.hosts.filter((host) => !host.running).map((host) => host.name)",
    ...assertion("down", down),
  ]
  if (nodes.length === 0) return ofHosts
  return [
    ...ofHosts,
    "const store = cluster.world.bestStore()",
    'const nodes = [...store.all("nodes")].map(({ Description, Spec }) => [Description.Hostname, Spec.Role, Spec.Availability].join(" "))',
    ...assertion("nodes", nodes),
    "const tasks = cluster.running().map((task) =>",
    '  [store.get("services", task.ServiceID)?.Spec.Name, cluster.hostOf(task), task.Spec.ContainerSpec.Image.split("@")[0]].join(" "))',
    ...assertion("tasks", tasks),
  ]
}
