// What a planned reboot makes of a task with `condition: on-failure`: npm run bench -- reboot. It depends on what the host stops first, so both orders are
// tried, on a manager and a worker with real engines.
import { setTimeout as pause } from "node:timers/promises"
import { LiveCluster } from "../testbed/cluster.ts"
import { type Dockerd, missingDockerd, startDockerd } from "../testbed/dockerd.ts"
import { eventually } from "../testbed/eventually.ts"
import { Lan } from "../testbed/lan.ts"
import { cli } from "../testbed/network-paths.ts"
import type { NodeProcess } from "../testbed/node-process.ts"
import { interrupted } from "./live/interrupted.ts"

const service = ["--name", "web", "--restart-condition", "on-failure", "--constraint", "node.role==worker"]
/** Ends with 0 when it is told to stop, as nginx does. */
const program = ["busybox:1.36", "sh", "-c", "trap 'exit 0' TERM; sleep 1d & wait"]

/** `daemon`: Drydock's on the worker. */
async function tryOrders(name: string, socketPath: string, worker: Dockerd, daemon?: NodeProcess): Promise<void> {
  const docker = cli(`unix://${socketPath}`)
  const states = (): Promise<string> => docker("service", "ps", "--format", "{{.CurrentState}} {{.Error}}", "web")
  // However slow this host is, the worker is back before it is missed.
  await docker("swarm", "update", "--dispatcher-heartbeat", "1m")
  for (const first of ["the orchestrator", "the container"]) {
    await docker("service", "create", "--quiet", "--no-resolve-image", ...service, ...program)
    if (first === "the container") {
      await worker.docker("stop", await worker.docker("ps", "--quiet", "--latest"))
      await pause(1_000)
    }
    await daemon?.end("SIGTERM")
    await worker.terminate()
    await worker.start()
    daemon?.start()
    await eventually("the manager has heard of the task's end", async () => {
      if (!/Complete|Failed|Shutdown/.test(await states())) throw new Error("it has not")
    })
    await pause(15_000)
    console.log(`${name}, ${first} ends first:\n${await states()}\n`)
    await docker("service", "rm", "web")
  }
}

if (missingDockerd() === undefined) {
  const lan = new Lan({ links: "fast" })
  const engines: Array<Dockerd> = []
  const host = async (hostname: string) => {
    const machine = lan.add()
    const dockerd = await startDockerd({ machine, hostname })
    engines.push(dockerd)
    return { dockerd, place: { machine, engine: `unix://${dockerd.socketPath}` } }
  }
  try {
    const [manager, worker] = [await host("manager1"), await host("worker1")]
    const { address } = manager.place.machine
    await manager.dockerd.docker("swarm", "init", "--advertise-addr", address)
    const token = await manager.dockerd.docker("swarm", "join-token", "--quiet", "worker")
    await worker.dockerd.docker("swarm", "join", "--token", token, `${address}:2377`)
    await Promise.race([tryOrders("Docker Swarm", manager.dockerd.socketPath, worker.dockerd), interrupted()])
    for (const { dockerd } of [worker, manager]) await dockerd.docker("swarm", "leave", "--force")
    const cluster = await LiveCluster.start({
      managers: 1,
      workers: 1,
      place: (at) => (at === 0 ? manager : worker).place,
    })
    const tried = tryOrders("Drydock", cluster.nodes[0]?.socketPath ?? "", worker.dockerd, cluster.nodes[1])
    await Promise.race([tried, interrupted()]).finally(() => cluster.end())
  } finally {
    for (const engine of engines) await engine.stop()
    lan.remove()
  }
}
