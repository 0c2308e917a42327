import { eventually, hang_ms } from "../eventually.ts"
import { rejoinWithoutData } from "../lost-data.ts"
import type { NodeProcess } from "../node-process.ts"
import { nodesOf, tasksOf } from "../views.ts"
import type { HostSetup } from "./setup.ts"

const name = "before-the-loss"

const service = {
  Name: name,
  TaskTemplate: { ContainerSpec: { Image: "nginx:alpine", StopGracePeriod: 0 }, Networks: [{ Target: name }] },
  Mode: { Global: {} },
  EndpointSpec: { Ports: [{ Protocol: "tcp", TargetPort: 80 }] },
}

/**
 * The last worker has lost its data directory while it ran a task with a network and a published port, and has joined again. The swarm is
 * empty afterwards: whatever is left on the host is in the way of the test.
 */
export const lostDisk: HostSetup = {
  name: "lost-disk",
  formed: async ({ nodes, managers }) => {
    const [manager] = managers
    const worker = nodes.slice(managers.length).at(-1)
    if (manager === undefined || worker === undefined) throw new Error("lost-disk needs a worker")
    const former = nodesOf(await manager.get("/nodes")).find((node) => node.Description.Hostname === worker.name)
    await ask(manager, "POST", "/networks/create", { Name: name, Driver: "overlay" })
    await ask(manager, "POST", "/services/create", service)
    await eventually(`${worker.name} runs a task`, async () =>
      tasksOf(await manager.get("/tasks")).some(
        (task) => task.NodeID === former?.ID && task.Status.State === "running",
      ),
    )
    await rejoinWithoutData(worker, manager)
    await ask(manager, "DELETE", `/nodes/${former?.ID}?force=true`)
    await ask(manager, "DELETE", `/services/${name}`)
    await eventually("its network is removed", () => ask(manager, "DELETE", `/networks/${name}`), { every_ms: 250 })
    await eventually("every node is ready", async () =>
      nodesOf(await manager.get("/nodes")).every(({ Status }) => Status.State === "ready"),
    )
  },
}

async function ask(node: NodeProcess, method: "POST" | "DELETE", path: string, body?: object): Promise<void> {
  const { status, error } = await node.call(method, path, { ...(body && { body }), timeout_ms: hang_ms })
  if (status < 200 || status >= 300) throw new Error(`${method} ${path}: ${status} ${error}`)
}
