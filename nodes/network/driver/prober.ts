import { createSocket } from "node:dgram"
import { connect, isIPv4 } from "node:net"

/**
 * The port that is probed on a node's own address. A refusal counts as a response, so the kernel answers even while the
 * daemon is down.
 */
export const nodeProbePort = 53
/** The port that is probed on a task's address: the discard port, where no application is disturbed. */
export const taskProbePort = 9

const timeout_ms = 1_000
/** How long the first target has before the others are tried too. */
const headStart_ms = 250

export interface ProbeTarget {
  readonly host: string
  readonly port: number
  readonly localAddress?: string
}

/**
 * Probes one node on one network. The node's own address disturbs no container, but is behind the host's firewall.
 * Packets to its tasks are bridged like their traffic, so a response from any target is enough.
 */
export class Prober {
  /** The targets, with the one that responded last in front. */
  #targets: ReadonlyArray<ProbeTarget>
  /**
   * The address with which this host's own firewall is tested. The node's is preferred, because on a colliding subnet
   * only TCP is routed to tasks.
   */
  readonly #firewallTarget: string | undefined

  constructor(targets: ReadonlyArray<ProbeTarget>) {
    this.#targets = targets
    this.#firewallTarget = targets.find(({ host }) => isIPv4(host))?.host
  }

  /**
   * Probes the node. Returns false if probes were sent and got no response. With `needsProof`, it is also false if they
   * could not be sent.
   */
  async mayBeReachable(needsProof = false): Promise<boolean> {
    const targets = this.#targets
    const found = await firstToRespond(targets)
    if (found !== undefined) {
      this.#targets = [found, ...targets.filter((target) => target !== found)]
      return true
    }
    // A firewall that denies this host's own packets still forwards those of containers and published ports.
    const host = this.#firewallTarget
    return !needsProof && host !== undefined && (await isDeniedLocally({ host, port: taskProbePort }))
  }
}

const firstToRespond = (targets: ReadonlyArray<ProbeTarget>): Promise<ProbeTarget | undefined> =>
  new Promise((resolve) => {
    const settle = (target: ProbeTarget | undefined): void => {
      clearTimeout(timer)
      for (const socket of sockets) socket.destroy()
      resolve(target)
    }
    const probe = (target: ProbeTarget) =>
      connect({ ...target }, () => settle(target)).on("error", (error: NodeJS.ErrnoException) => {
        if (error.code === "ECONNREFUSED") settle(target)
      })
    const sockets = targets.slice(0, 1).map(probe)
    let timer = setTimeout(() => {
      sockets.push(...targets.slice(1).map(probe))
      // After a stall of this process, timers fire before the responses that are waiting have been read.
      timer = setTimeout(() => setImmediate(settle, undefined), timeout_ms - headStart_ms)
    }, headStart_ms)
  })

/**
 * Whether this host's firewall blocks packets to a target. It uses UDP, which reports that, while TCP only times out.
 */
const isDeniedLocally = ({ host, port }: ProbeTarget): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = createSocket("udp4")
    const settle = (error: NodeJS.ErrnoException | null): void => {
      socket.close()
      resolve(error?.code === "EPERM")
    }
    socket.once("error", settle)
    socket.send("", port, host, settle)
  })
