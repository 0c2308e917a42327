// Memory and responsiveness while one large image is shipped to three real engines. Needs root and dockerd.
//   node dist/bench/shipping-memory.js [--megabytes 1024]

import { execFile } from "node:child_process"
import { readFileSync, writeFileSync } from "node:fs"
import { setTimeout as pause } from "node:timers/promises"
import { parseArgs, promisify } from "node:util"
import { httpEngine } from "../client/connection/http.ts"
import { allowHeapToGrow } from "../client/shipping/heap.ts"
import { shipImage } from "../client/shipping/ship.ts"
import { startFleet } from "../testbed/fleet.ts"
import { interrupted } from "./live/interrupted.ts"

const { values } = parseArgs({ options: { megabytes: { type: "string", default: "1024" } } })
const timeout_ms = 600_000

const peakMegabytes = (pid: number | undefined): number =>
  (Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1]) * 1024) / 1e6

function cpuSeconds(pid: number | undefined): number {
  const [user, system] = readFileSync(`/proc/${pid}/stat`, "utf8")
    .replace(/^.*\) /, "")
    .split(" ")
    .slice(11)
  return (Number(user) + Number(system)) / 100
}

const fleet = await startFleet({ links: "fast", managers: 2, workers: 1 })
let isRunning = true

async function measure(): Promise<void> {
  const [builder] = fleet.engines
  const { nodes, managers } = fleet.cluster
  if (builder === undefined) throw new Error("there is no engine")
  // Random bytes are the worst case, because no chunk gets smaller.
  const fill = `cd ${builder.folder}/image/rootfs && head -c ${Number(values.megabytes)}M /dev/urandom > data`
  await promisify(execFile)("sh", ["-c", `${fill} && tar -c . | docker -H unix://${builder.socketPath} import - large`])

  const processes = [{ name: "client", pid: process.pid }, ...nodes].map(({ name, pid }) => {
    // Resets the peak to the present resident size.
    writeFileSync(`/proc/${pid}/clear_refs`, "5")
    return { name, pid, before: peakMegabytes(pid), cpu: cpuSeconds(pid) }
  })
  const logged = nodes.map((node) => node.log().length)
  const pings_ms: Array<number> = []
  const pinging = managers.map(async (node) => {
    for (; isRunning; await pause(200)) {
      const asked = performance.now()
      await node.call("GET", "/swarm")
      pings_ms.push(performance.now() - asked)
    }
  })

  const began = performance.now()
  const seconds = (): string => `${((performance.now() - began) / 1_000).toFixed(0)} s`
  const manager = httpEngine(`unix://${nodes[0]?.socketPath}`, "bench")
  const source = httpEngine(`unix://${builder.socketPath}`, "bench")
  // These are the settings of `drydock deploy`.
  allowHeapToGrow()
  const { image } = await shipImage(source, "large", { manager, stack: "bench", name: "large", usesThreads: true })
  console.log(`on both managers after ${seconds()}`)
  // A container on the bridge would give its host a new address, for which the node starts a new session.
  const TaskTemplate = { ContainerSpec: { Image: image, Command: ["sleep", "1d"] }, Networks: [{ Target: "host" }] }
  await manager.post("/services/create", { body: { Name: "large", Mode: { Global: {} }, TaskTemplate } })
  for (const { docker } of fleet.engines) {
    for (; (await docker("ps", "-q")) === ""; await pause(1_000))
      if (performance.now() - began > timeout_ms) throw new Error("the image does not run on every node")
  }
  console.log(`runs on all nodes after ${seconds()}`)
  isRunning = false
  await Promise.all(pinging)

  for (const { name, pid, before, cpu } of processes) {
    const added = (peakMegabytes(pid) - before).toFixed(0)
    console.log(
      `${name}: ${before.toFixed(0)} MB before, peak +${added} MB, ${(cpuSeconds(pid) - cpu).toFixed(1)} s of CPU`,
    )
  }
  pings_ms.sort((a, b) => a - b)
  const [median, longest] = [pings_ms.length >> 1, -1].map((at) => pings_ms.at(at)?.toFixed(0))
  console.log(`a read that needs a round of Raft heartbeats: median ${median} ms, longest ${longest} ms`)
  for (const [at, node] of nodes.entries()) console.log(`log of ${node.name}:\n${node.log().slice(logged[at])}`)
}

try {
  await Promise.race([measure(), interrupted()])
} finally {
  isRunning = false
  await fleet.end()
}
