import * as api from "../api/index.ts"
import type { Engine } from "../engine-client.ts"
import { isRunning } from "./inventory.ts"
import type { Awaited, SwarmClient } from "./swarm-client.ts"

/**
 * Waits until the tasks of these services run, and reports what that proves and what it does not. `engines` are those
 * that can be reached.
 */
export async function checkRunning(
  swarm: SwarmClient,
  services: ReadonlyArray<Awaited>,
  engines: ReadonlyArray<Engine>,
): Promise<string> {
  await swarm.awaitRunning(services)
  // Only an engine knows of a health check that comes with the image.
  const healthy = new Set<string>()
  for (const engine of engines)
    for (const { Id, Status } of await api.listContainers(engine)) if (Status.includes("(healthy)")) healthy.add(Id)
  const checked: Array<string> = []
  const unchecked: Array<string> = []
  for (const { name } of services) {
    const service = await swarm.service(name)
    const tasks = (await swarm.tasks(service)).filter(isRunning)
    if (tasks.length === 0) continue
    // A task with a health check counts as running only once it has passed.
    const [test = "NONE"] = service?.Spec.TaskTemplate.ContainerSpec?.Healthcheck?.Test ?? []
    const hasPassed =
      test !== "NONE" || tasks.some(({ Status }) => healthy.has(Status.ContainerStatus?.ContainerID ?? ""))
    if (hasPassed) checked.push(name)
    else unchecked.push(name)
  }
  return [
    ...(checked.length > 0 ? [` - running and healthy: ${checked.join(", ")}\n`] : []),
    ...(unchecked.length > 0
      ? [` - running, with no health check to show that they work: ${unchecked.join(", ")}\n`]
      : []),
    " - not checked: whether your applications work. Test them.\n",
  ].join("")
}
