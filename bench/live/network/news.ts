import { execFile } from "node:child_process"
import { promisify } from "node:util"
import { eventually } from "../../../testbed/eventually.ts"
import type { Fleet } from "../../../testbed/fleet.ts"
import { cli, containersOn } from "../../../testbed/network-paths.ts"
import { type TaskView, tasksOf } from "../../../testbed/views.ts"

/** Prints when a server first answered, in milliseconds since 1970. */
const firstAnswer = `
  const [, host] = process.argv
  const ask = () => {
    const socket = require("node:net").connect(80, host)
    socket.on("connect", () => { console.log(Date.now()); process.exit() })
    socket.on("error", () => setTimeout(ask, 2))
  }
  ask()`

/**
 * How long it takes from a task's state "running" until containers on all nodes reach it through its service's virtual IP, which refuses
 * before. In milliseconds, for one service after the other.
 */
export async function timeToFirstRequests({ cluster }: Fleet, count: number): Promise<ReadonlyArray<number>> {
  const hosts = cluster.nodes.map(({ socketPath }) => cli(`unix://${socketPath}`))
  const [manager] = hosts
  if (manager === undefined) throw new Error("no manager")
  const containers = await containersOn("news", hosts)
  const times: Array<number> = []
  for (let i = 0; i < count; i++) {
    const name = `late${i}`
    const options = ["--replicas", "0", "--network", "news", "--no-resolve-image", "--detach"]
    await manager("service", "create", "--name", name, ...options, "nginx:alpine")
    const address = await manager("service", "inspect", "--format", "{{(index .Endpoint.VirtualIPs 0).Addr}}", name)
    const answers = containers.map(({ namespace }) => {
      const ask = [`--net=${namespace}`, process.execPath, "-e", firstAnswer, address.replace(/\/\d+$/, "")]
      return promisify(execFile)("nsenter", ask)
    })
    await manager("service", "scale", "--detach", `${name}=1`)
    const last = Math.max(...(await Promise.all(answers)).map(({ stdout }) => Number(stdout)))
    const running = await eventually("the task is known to run", async () => {
      const filters = encodeURIComponent(JSON.stringify({ service: [name] }))
      const tasks: ReadonlyArray<TaskView> = tasksOf(await cluster.nodes[0]?.get(`/tasks?filters=${filters}`))
      return tasks.find(({ Status }) => Status.State === "running")?.Status.Timestamp ?? false
    })
    times.push(last - Date.parse(running))
    await manager("service", "rm", name)
  }
  return times
}
