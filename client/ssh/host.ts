import { spawn } from "node:child_process"
import { existsSync } from "node:fs"
import { setTimeout as delay } from "node:timers/promises"
import { shellWord } from "../../core/shell-word.ts"
import { connect } from "../../nodes/engine/client/client.ts"
import { createSocketFolder } from "../connection/socket-folder.ts"
import { CliError } from "../errors.ts"
import { type Login, Master } from "./master.ts"
import { errorOf, exitOf, timeouts } from "./process.ts"
import { type Channel, SshStream } from "./stream.ts"
import { findUsersMaster } from "./users-master.ts"

/**
 * The most sessions of a login. It is below sshd's default MaxSessions of 10, which also counts those that are closing.
 */
const sessions_max = 8
/**
 * The most commands that start at once. It is below sshd's default MaxStartups of 10: ssh logs in for each command that
 * cannot share a connection.
 */
const starting_max = 8
/** The time after which a command without output counts as started. */
const start_ms_max = 10_000

const hosts = new Map<string, SshHost>()

/** Parses ssh://[user@]host[:port][/socket]. Addresses that differ only in the socket get the same host. */
export function parseSshAddress(address: string): { readonly host: SshHost; readonly socket: string | undefined } {
  const match = /^ssh:\/\/(?:([^:/\s]+)@)?(?:\[([\da-fA-F:.]+)\]|(\w[\w.-]*))(?::(\d+))?(\/[^?#]*)?$/.exec(address)
  if (match === null) throw new CliError("an SSH address is ssh://[USER@]HOST[:PORT][/SOCKET], without a password")
  const [, user, ipv6, name = ipv6 ?? "", port, socket] = match
  const destination = [...(user ? ["-l", user] : []), ...(port ? ["-p", port] : []), "--", name]

  const key = destination.join(" ")
  const host = hosts.get(key) ?? new SshHost(destination)
  hosts.set(key, host)
  return { host, socket: socket === "/" ? undefined : socket }
}

/** A host that the system's ssh reaches. It logs in when first used, and again after the connection is lost. */
export class SshHost {
  readonly #destination: ReadonlyArray<string>
  readonly #starting = new Set<Promise<unknown>>()
  #masters: ReadonlyArray<Login> = []
  #searched: Promise<void> | undefined
  #canShareLogin = process.platform !== "win32"

  constructor(destination: ReadonlyArray<string>) {
    this.#destination = destination
  }

  /** Whether streams can share a login. If not, as with OpenSSH for Windows, each stream logs in. */
  get canShareLogin(): boolean {
    return this.#canShareLogin
  }

  /**
   * Runs a command, and returns its standard input and output. Unless it exits with 0, the stream fails with its
   * standard error.
   */
  run(command: ReadonlyArray<string>): SshStream {
    return new SshStream(() => this.#openSession(command))
  }

  /** A connection to the Engine API at a socket, or else to the one that docker uses on that host. */
  dial(socket: string | undefined): SshStream {
    if (socket === undefined) return this.run(["docker", "system", "dial-stdio"])
    const command = ["docker", "--host", `unix://${socket}`, "system", "dial-stdio"]
    return new SshStream(async () => (await this.#openForward(socket)) ?? this.#openSession(command))
  }

  /** Connects through a forwarded socket, which needs no process and does not count towards MaxSessions. */
  async #openForward(remote: string): Promise<Channel | undefined> {
    // A path with other characters is not forwarded, because ssh -L interprets them.
    if (!/^[\w./@-]+$/.test(remote)) return undefined
    const master = await this.#reserve(0)
    const socketPath = await master?.forward(remote)
    if (master === undefined || socketPath === undefined || !existsSync(socketPath)) return undefined

    const socket = connect({ socketPath }).unref()
    return { input: socket, output: socket, failure: () => master.failure(), close: () => socket.destroy() }
  }

  async #openSession(command: ReadonlyArray<string>): Promise<Channel> {
    const master = await this.#reserve(1)
    while (this.#starting.size >= starting_max) await Promise.race(this.#starting)

    const shared = master?.options ?? []
    // The command is quoted, because the remote host's shell parses it.
    const ssh = spawn("ssh", [...timeouts, ...shared, "-T", ...this.#destination, ...command.map(shellWord)])
    const stopListening = master?.onSilence?.((error) => {
      ssh.kill()
      ssh.stdout.destroy(error)
    })
    const exited = exitOf(ssh).finally(() => {
      stopListening?.()
      if (master) master.sessions--
    })
    const started: Promise<unknown> = Promise.race([
      new Promise((resolve) => ssh.stdout.once("data", resolve)),
      exited,
      delay(start_ms_max, undefined, { ref: false }),
    ]).then(() => this.#starting.delete(started))
    this.#starting.add(started)

    return {
      input: ssh.stdin,
      output: ssh.stdout,
      async failure() {
        const exit = await exited
        return exit.code === 0 ? undefined : ((await master?.failure()) ?? errorOf(exit))
      },
      close() {
        ssh.kill()
        ssh.stdout.destroy()
      },
    }
  }

  /**
   * A login with room for this many more sessions. Undefined if logins cannot be shared: each ssh then connects as the
   * user has configured it.
   */
  async #reserve(sessions: number): Promise<Login | undefined> {
    if (!this.#canShareLogin) return undefined
    this.#searched ??= this.#addUsersMaster()
    await this.#searched

    this.#masters = this.#masters.filter(({ isLost }) => !isLost)
    const master = this.#masters.find((master) => master.sessions + sessions <= sessions_max) ?? this.#logIn()
    if (master) master.sessions += sessions
    if (await master?.ready) return master
    this.#canShareLogin = false
    return undefined
  }

  #logIn(): Master | undefined {
    const folder = createSocketFolder()
    if (folder === undefined) return undefined
    const master = new Master(this.#destination, folder)
    this.#masters = [master, ...this.#masters]
    return master
  }

  async #addUsersMaster(): Promise<void> {
    try {
      const master = await findUsersMaster(this.#destination)
      if (master) this.#masters = [master]
    } catch (error) {
      this.#searched = undefined
      throw error
    }
  }
}
