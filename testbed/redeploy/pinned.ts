import { setTimeout as pause } from "node:timers/promises"
import { post } from "../cluster.ts"
import { eventually } from "../eventually.ts"
import type { Fleet } from "../fleet.ts"
import type { NodeProcess } from "../node-process.ts"
import { request } from "../request.ts"

const port = 7_999
const every_ms = 500
/** How long a node that is back has to stop the container, if it is going to. */
const afterwards_ms = 5_000

const server = "mkdir -p /www/cgi-bin; ln -s /bin/answer /www/cgi-bin; hostname >/www/index.html; exec httpd -f -h /www"

const specOn = ({ name }: NodeProcess) => ({
  Name: "pinned",
  TaskTemplate: {
    ContainerSpec: { Image: "busybox:latest", Command: ["sh", "-c", server], StopSignal: "SIGKILL" },
    Placement: { Constraints: [`node.hostname==${name}`] },
  },
  EndpointSpec: { Ports: [{ Protocol: "tcp", TargetPort: 80, PublishedPort: port }] },
})

/**
 * The shop's services have tasks elsewhere. So this runs one that nothing can replace on a node, while only its daemon or
 * engine is `away`, and asks it through the first manager. Returns a sentence for each thing that went wrong.
 */
export async function withPinnedTask(
  { cluster, outside }: Fleet,
  node: NodeProcess,
  away: () => Promise<void>,
): Promise<ReadonlyArray<string>> {
  const [manager] = cluster.nodes
  if (manager === undefined) throw new Error("no node")
  const ask = (): Promise<string> => request(outside, `${manager.address}:${port}`, 10)
  await post(manager, "/services/create", specOn(node))
  const containers = new Set([await eventually("the pinned task answers", ask, { every_ms })])

  let isOver = false
  const count = { asked: 0, failed: 0 }
  const keepAsking = async (): Promise<void> => {
    for (; !isOver; count.asked++) {
      await ask().then(
        (hostname) => containers.add(hostname),
        () => count.failed++,
      )
      await pause(every_ms)
    }
  }
  const asking = keepAsking()
  try {
    await away()
    await pause(afterwards_ms)
  } finally {
    isOver = true
    await asking
  }
  containers.add(await eventually("the pinned task answers again", ask, { every_ms }))
  await manager.call("DELETE", "/services/pinned")

  return [
    ...(count.failed > 0 ? [`${count.failed} of ${count.asked} requests to a pinned task failed`] : []),
    ...(containers.size > 1 ? ["a pinned task was restarted"] : []),
  ]
}
