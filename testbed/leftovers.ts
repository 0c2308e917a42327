import { setTimeout as pause } from "node:timers/promises"
import type { Dockerd } from "./dockerd.ts"
import type { Fleet } from "./fleet.ts"
import { placedTasksOf } from "./views.ts"

interface Seen {
  /** Of every interface on the host and in its containers. */
  readonly macs: ReadonlySet<string>
  /** Where frames to other hosts go: MAC address, host. */
  readonly remote: ReadonlyArray<readonly [string, string]>
  /** The addresses that rules lead to, and those with a fixed neighbour. */
  readonly targets: ReadonlySet<string>
}

/** Hosts learn of a task's end while they are looked at: only what is still found after this long is left over. */
const again_ms = 30_000

/** What hosts and containers still know of tasks that are gone, or are elsewhere now: a sentence for each. */
export async function staleEntries(fleet: Fleet): Promise<ReadonlyArray<string>> {
  let found = await findStale(fleet)
  const end = performance.now() + again_ms
  while (found.length > 0 && performance.now() < end) {
    await pause(1_000)
    const again = new Set(await findStale(fleet))
    found = found.filter((one) => again.has(one))
  }
  return found
}

async function findStale({ cluster, engines }: Fleet): Promise<ReadonlyArray<string>> {
  const tasks = placedTasksOf(await cluster.nodes[0]?.get("/tasks"))
  const running = new Set(tasks.flatMap(({ Status, addresses }) => (Status.State === "running" ? addresses : [])))
  const seen = await Promise.all(engines.map(look))
  return cluster.nodes.flatMap(({ name }, at) => {
    const { remote = [], targets = [] } = seen[at] ?? {}
    const lost = remote.filter(([mac, host]) => {
      const there = seen[cluster.nodes.findIndex(({ address }) => address === host)]
      return !there?.macs.has(mac)
    })
    return [
      ...lost.map(([mac, host]) => `${name} sends frames for ${mac} to ${host}, where nobody has it`),
      ...[...targets].filter((one) => !running.has(one)).map((one) => `${name} has rules for ${one}, where no task is`),
    ]
  })
}

async function look(engine: Dockerd): Promise<Seen> {
  const ids = (await engine.docker("ps", "-q")).split("\n").filter((id) => id !== "")
  const pids = ids.length === 0 ? "" : await engine.docker("inspect", "--format", "{{.State.Pid}}", ...ids)
  const script = `ip -o link; bridge fdb show; nft list table ip drydock; ip -4 neigh show nud permanent dev dd-ingress
    for pid in ${pids.replaceAll("\n", " ")}; do nsenter --net=/proc/$pid/ns/net sh -c "ip -o link; nft list table ip drydock"; done; true`
  const shown = await engine.inNamespace("sh", "-c", script)
  const all = (pattern: RegExp) => [...shown.matchAll(pattern)]
  return {
    macs: new Set(all(/link\/ether (\S+)/g).map(([, mac = ""]) => mac)),
    remote: all(/^(02:42:\S+) dev \S+ dst (\S+)/gm).map(([, mac = "", host = ""]) => [mac, host] as const),
    targets: new Set(all(/\d : (\d+\.\d+\.\d+\.\d+)|^(\d+\.\S+) lladdr/gm).map(([, a, b]) => a ?? b ?? "")),
  }
}
