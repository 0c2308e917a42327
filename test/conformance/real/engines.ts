import { type Dockerd, startDockerd } from "../../../testbed/dockerd.ts"
import { Lan, type Machine } from "../../../testbed/lan.ts"
import { HostWithSetups, setupsNamed } from "../../../testbed/setups/apply.ts"

export const managers = 3
export const workers = 2

/** A dockerd, and the machine that it is the engine of. */
export interface Engine {
  /** A DOCKER_HOST. */
  readonly host: string
  readonly machine: Machine
}

/**
 * Five dockerd, machines of one network, so that they disturb no other, with the images of the scenarios, on hosts with what DRYDOCK_SETUPS
 * names. Nothing is left of them in the end.
 */
export async function startEngines(): Promise<{
  readonly engines: ReadonlyArray<Engine>
  readonly stop: () => Promise<void>
}> {
  const chosen = setupsNamed("")
  const lan = new Lan()
  const hosts: Array<HostWithSetups> = []
  const running: Array<Dockerd> = []
  const stop = async () => {
    const undisturbed = await Promise.allSettled(hosts.map((host) => host.end()))
    await Promise.all(running.map((dockerd) => dockerd.stop()))
    lan.remove()
    for (const one of undisturbed) if (one.status === "rejected") throw one.reason
  }
  const start = async (number: number): Promise<Engine> => {
    const machine = lan.add()
    const hostname = number <= managers ? `manager${number}` : `worker${number - managers}`
    const host = new HostWithSetups(hostname, machine, chosen)
    hosts.push(host)
    await host.boot()
    const dockerd = await startDockerd({ machine, hostname, flags: host.engineFlags })
    running.push(dockerd)
    await host.prepare(dockerd)
    return { host: `unix://${dockerd.socketPath}`, machine }
  }
  const started = await Promise.allSettled(Array.from({ length: managers + workers }, (_, at) => start(at + 1)))
  const failed = started.find((each) => each.status === "rejected")
  if (failed === undefined) {
    for (const host of hosts) host.begin()
    return { engines: started.flatMap((each) => (each.status === "fulfilled" ? [each.value] : [])), stop }
  }
  await stop()
  throw failed.reason
}
