import { existsSync, readFileSync } from "node:fs"
import { CliError } from "../errors.ts"

type Env = Readonly<Record<string, string | undefined>>

/** Where a daemon of root listens by default. */
export const daemonSocket = "/run/drydock.sock"

/** The default sockets that exist, the user's own first. */
export function daemonSockets(env: Env): ReadonlyArray<string> {
  const own = env.XDG_RUNTIME_DIR ? [`${env.XDG_RUNTIME_DIR}/drydock.sock`] : []
  return [...own, daemonSocket].filter((socket) => existsSync(socket))
}

/**
 * The address of this host's daemon, if it has one. A simulation that the user runs at the default address comes first:
 * commands that are meant for it must not reach a real cluster.
 */
export function findLocalDaemon(env: Env): string | undefined {
  const [path] = daemonSockets(env)
  if (path === undefined) return undefined
  return daemonUnlessSimulated(`unix://${path}`, tcpSockets(), process.getuid?.())
}

const tcpSockets = (): string => (existsSync("/proc/net/tcp") ? readFileSync("/proc/net/tcp", "utf8") : "")

/**
 * The user ID of whoever listens on port 2375, from /proc/net/tcp. There, state 0A is a listener, and 0947 is that
 * port.
 */
const simulationOwner = (sockets: string): string | undefined =>
  /: (?:0100007F|00000000):0947 \S+ 0A \S+ \S+ \S+ +(\d+) /.exec(sockets)?.[1]

/** Whether the user listens at the simulation's default address. Only Linux shows who a listener is. */
export function mayRunSimulation(): boolean {
  if (process.platform === "linux") return Number(simulationOwner(tcpSockets())) === process.getuid?.()
  const { stdout } = process.getBuiltinModule("node:child_process").spawnSync("netstat", ["-an", "-p", "tcp"])
  return /127\.0\.0\.1[.:]2375 +(\*\.\*|0\.0\.0\.0:0) /.test(String(stdout))
}

/** The daemon's address, or undefined if this user runs a simulation. `sockets` is the text of /proc/net/tcp. */
export function daemonUnlessSimulated(daemon: string, sockets: string, uid: number | undefined): string | undefined {
  const owner = simulationOwner(sockets)
  if (owner === undefined) return daemon
  if (Number(owner) === uid) return undefined
  // The listener may be the simulation of someone who has typed sudo, or a stranger who must not get the user's
  // secrets.
  throw new CliError(
    `this host has a daemon, and another user listens on port 2375: set DOCKER_HOST to ${daemon} or tcp://127.0.0.1:2375`,
  )
}
