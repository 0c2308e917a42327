// Power cuts for the hosts of a fleet. They share this kernel, so what they have not flushed is not lost.
import { rmSync } from "node:fs"
import { nameServerSocket } from "../nodes/network/names/server-process.ts"
import { answering } from "./cluster.ts"
import type { Fleet } from "./fleet.ts"

function hostOf({ cluster, engines }: Fleet, index: number) {
  const node = cluster.nodes[index]
  const engine = engines[index]
  if (!node?.machine || !engine) throw new Error(`the fleet has no host ${index}`)
  return { node, engine, machine: node.machine }
}

/** The link goes first: peers would notice closed connections much sooner than they notice silence. */
export async function cutPower(fleet: Fleet, index: number): Promise<void> {
  const { node, engine, machine } = hostOf(fleet, index)
  fleet.lan.unplug(machine)
  await node.end("SIGKILL")
  // The DNS server outlives its daemon, but not its socket.
  rmSync(nameServerSocket(node.dataDir), { force: true })

  const containers = (await engine.docker("ps", "--quiet")).split("\n").filter(Boolean)
  if (containers.length > 0) await engine.docker("kill", ...containers)
  await engine.terminate()
}

export async function restorePower(fleet: Fleet, index: number): Promise<void> {
  const { node, engine, machine } = hostOf(fleet, index)
  fleet.lan.reset(machine)
  await engine.inNamespace("sysctl", "-qw", "net.ipv4.ip_forward=1")
  await engine.start()
  node.start()
  await answering(node)
}
