import { type ChildProcess, spawn } from "node:child_process"
import { once } from "node:events"
import net from "node:net"
import type { Instant, Millis } from "../../core/instant.ts"
import { isOwnClient } from "../../nodes/api/guards/own-client.ts"
import type { Duration } from "../cluster/arguments.ts"
import type { HostName } from "../cluster/options.ts"
import type { Host } from "../world/host.ts"
import type { MemorySocket } from "./memory-socket.ts"
import type { ToolNetwork } from "./tool-network.ts"
import { outside, real, type ZoneClock } from "./zone.ts"

/** How `command` runs a child process. */
export interface CommandOptions {
  /** The host whose Engine API the process gets as DOCKER_HOST. Default: the first manager that is up. */
  readonly host?: HostName
  /** The limit in virtual time, after which the process is killed. Default: two minutes. */
  readonly within?: Duration
  /** Variables to add to those of this process. */
  readonly env?: Readonly<Record<string, string>>
  /** The process's working directory. Default: that of this process. */
  readonly cwd?: string
}

/** What a child process did. */
export interface CommandResult {
  /** The process's standard output. */
  readonly stdout: string
  /** The process's standard error. */
  readonly stderr: string
  /** The process's exit code, or null if a signal killed it. */
  readonly exitCode: number | null
}

/** The virtual time that a process takes to send something. Without it, the cluster would not move while one polls. */
const think_ms: Millis = 100

/**
 * How many times faster than the wall clock virtual time may run. The process needs real time to send further requests
 * while one is open, as `docker run` does.
 */
const speed_max = 20

/** The variables that would send a Docker client elsewhere, or make it use TLS. */
export const dockerVariables = ["DOCKER_HOST", "DOCKER_CONTEXT", "DOCKER_TLS", "DOCKER_TLS_VERIFY", "DOCKER_CERT_PATH"]

/** A real process, and the port on loopback through which it reaches one simulated host. */
export class Command {
  /** Set when the process has exited. */
  result: CommandResult | undefined
  /** Set if the process could not be started. */
  error: Error | undefined
  readonly #clock: ZoneClock
  readonly #network: ToolNetwork
  readonly #host: Host
  readonly #server = net.createServer({ allowHalfOpen: true }, (socket) => this.#accept(socket))
  readonly #sockets = new Map<net.Socket, MemorySocket | undefined>()
  #child: ChildProcess | undefined
  #pending = 0
  #lastIdle: { readonly at: Instant; readonly wall: number }

  constructor(clock: ZoneClock, network: ToolNetwork, host: Host) {
    this.#clock = clock
    this.#network = network
    this.#host = host
    this.#lastIdle = { at: clock.now, wall: real.now() }
  }

  async start(file: string, args: ReadonlyArray<string>, options: CommandOptions): Promise<void> {
    await once(this.#server.listen(0, "127.0.0.1"), "listening")
    const { port } = this.#server.address() as net.AddressInfo
    const inherited = Object.entries(process.env).filter(([name]) => !dockerVariables.includes(name))
    const env = { ...Object.fromEntries(inherited), ...options.env, DOCKER_HOST: `tcp://127.0.0.1:${port}` }
    const child = spawn(file, args, { env, cwd: options.cwd, stdio: ["ignore", "pipe", "pipe"] })
    this.#child = child
    const output = { stdout: "", stderr: "" }
    for (const name of ["stdout", "stderr"] as const) {
      child[name].setEncoding("utf8").on("data", (text: string) => {
        output[name] += text
      })
    }
    child.on("error", (cause) => {
      this.error = new Error(`could not start ${file}: ${cause.message}`, { cause })
    })
    child.on("close", (exitCode) => {
      this.result = { ...output, exitCode }
    })
  }

  /** The instant up to which virtual time may advance now. It stands still while the process has nothing under way. */
  limit(): Instant {
    const isBusy = this.#pending > 0 || [...this.#sockets.values()].some((one) => one && this.#network.isBusy(one))
    if (!isBusy) this.#lastIdle = { at: this.#clock.now, wall: real.now() }
    return this.#lastIdle.at + Math.floor(real.now() - this.#lastIdle.wall) * speed_max
  }

  close(): void {
    this.#child?.kill("SIGKILL")
    this.#server.close()
    for (const socket of this.#sockets.keys()) socket.destroy()
  }

  #accept(socket: net.Socket): void {
    // Refuse other users of this machine: they can reach the port, and a bind mount would show them this user's files.
    if (!isOwnClient(socket)) {
      socket.destroy()
      return
    }
    this.#sockets.set(socket, undefined)
    const forward = (act: (simulated: MemorySocket) => void): void => {
      this.#pending++
      this.#clock.after(think_ms, () => {
        this.#pending--
        act(this.#sockets.get(socket) ?? this.#open(socket))
      })
    }
    socket.on("data", (bytes) => forward((simulated) => simulated.write(bytes)))
    socket.on("end", () => forward((simulated) => simulated.end()))
    socket.on("close", () => forward((simulated) => simulated.destroy()))
    // A "close" event follows, which is handled above.
    socket.on("error", () => {})
  }

  #open(socket: net.Socket): MemorySocket {
    const simulated = this.#network.open(this.#host)
    this.#sockets.set(socket, simulated)
    simulated.on("data", (bytes) => outside(() => socket.write(bytes)))
    simulated.on("end", () => outside(() => socket.end()))
    simulated.on("error", () => outside(() => socket.destroy()))
    return simulated
  }
}
