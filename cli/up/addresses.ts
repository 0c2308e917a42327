import { createHash } from "node:crypto"
import { CliError } from "../../client/errors.ts"
import { type HostPort, showHostPort } from "../../nodes/daemon/config.ts"
import { listenError, notOwnAddress } from "../../nodes/daemon/platform/listen-check.ts"
import type { Machine, State, StateFolder } from "./state.ts"

// Each daemon has its own loopback address. On a host with only 127.0.0.1, such as a Mac, each has its own port instead.

export const nodePort = 2377
const sharedHost = "127.0.0.1"

/**
 * The first port for daemons. Their range is below the ports that a swarm publishes (30000), and those that the system
 * gives to clients.
 */
const port_min = 20_000
const portCount = 10_000

/** Where the other nodes reach a daemon. */
export function addressOf(folder: StateFolder, { machines }: State, name: string): HostPort {
  const index = machines.findIndex((machine) => machine.name === name)
  const port = machines[index]?.port
  return port === undefined ? { host: folder.address(index), port: nodePort } : { host: sharedHost, port }
}

export const sharesAddress = ({ machines }: State): boolean => machines.some(({ port }) => port !== undefined)

/**
 * Whether a daemon opens published ports. Only one daemon can listen on a port of a shared address. A temporary
 * cluster's ports are forwarded instead.
 */
export const opensPorts = (state: State, name: string): boolean =>
  !state.isTemporary && (!sharesAddress(state) || name === state.machines[0]?.name)

/** Gives the daemons of a new cluster free ports, if this host lacks one of their addresses. */
export async function withPortsIfNeeded(
  folder: StateFolder,
  machines: ReadonlyArray<Machine>,
): Promise<ReadonlyArray<Machine>> {
  const errors = await Promise.all(machines.map((_, index) => listenError({ host: folder.address(index), port: 0 })))
  if (!errors.some((error) => error?.endsWith(notOwnAddress))) return machines

  // Each folder starts at another port, so that a cluster is unlikely to take the ports of one that is stopped or
  // starting.
  const first = createHash("sha256").update(folder.path).digest().readUInt32BE()
  let tried = 0
  async function nextFreePort(): Promise<number> {
    let error: string | undefined
    while (tried < portCount) {
      const port = port_min + ((first + tried++) % portCount)
      error = await listenError({ host: sharedHost, port })
      if (error === undefined) return port
    }
    throw new CliError(`found no free port on ${sharedHost} (${error})`)
  }

  const withPorts: Array<Machine> = []
  for (const machine of machines) withPorts.push({ ...machine, port: await nextFreePort() })
  return withPorts
}

/** Checks that these daemons can listen on their addresses. */
export async function checkAddresses(folder: StateFolder, state: State, names: ReadonlyArray<string>): Promise<void> {
  for (const name of names) {
    const address = addressOf(folder, state, name)
    const error = await listenError(address)
    if (error === undefined) continue

    const advice = error.endsWith(notOwnAddress)
      ? `add ${address.host} to the loopback interface again, or choose another --state-dir for a new cluster`
      : "stop the process that listens there, or choose another --state-dir to get other addresses"
    throw new CliError(`${name} cannot listen on ${showHostPort(address)} (${error}): ${advice}`)
  }
}
