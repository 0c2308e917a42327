import { spawn } from "node:child_process"
import { existsSync } from "node:fs"
import { join } from "node:path"
import { setTimeout as delay } from "node:timers/promises"
import { connect } from "../../nodes/engine/client/client.ts"
import { type Exit, errorOf, exitOf, sshFailed, timeouts } from "./process.ts"

/**
 * A script that runs ssh until standard input closes, so that not even SIGKILL leaves a login behind. It ignores
 * Ctrl-C, after which a command still needs the connection to clean up.
 */
const supervisor = `folder=$1; shift; trap '' INT; exec 3<&0
(trap '' HUP TERM; read -r line <&3; kill $$; command -p rm -rf "$folder") >/dev/null 2>&1 &
exec ssh "$@" </dev/null 3<&-`

const poll_ms = 10

/** One login that many streams share: OpenSSH's ControlMaster. It does not keep this process alive. */
export interface Login {
  /** The options with which ssh uses this login. */
  readonly options: ReadonlyArray<string>
  /** Resolves after the login, or to false if this ssh cannot share one. Rejects if the login fails. */
  readonly ready: Promise<boolean>
  readonly isLost: boolean
  /** The number of commands that run over this login. */
  sessions: number
  /** Why the connection was lost; undefined while it is up. */
  failure(): Promise<Error | undefined>
  /** A local socket that forwards to an Engine API's socket on the host. Undefined if sshd refuses that. */
  forward(remote: string): Promise<string | undefined>
  /** Reports a dead link that ssh does not notice. Returns a function that removes the listener. */
  onSilence?(listener: (error: Error) => void): () => void
}

/** A login that ends with this process. */
export class Master implements Login {
  readonly controlPath: string
  readonly options: ReadonlyArray<string>
  readonly ready: Promise<boolean>
  sessions = 0
  readonly #exited: Promise<Exit>
  readonly #forwards = new Map<string, Promise<string | undefined>>()
  #exit: Exit | undefined

  /** `folder` holds the sockets, and is removed when ssh exits. */
  constructor(destination: ReadonlyArray<string>, folder: string) {
    this.controlPath = join(folder, "ssh")
    this.options = ["-o", "ControlMaster=no", "-o", "ClearAllForwardings=yes", "-S", this.controlPath]
    const options = ["ControlMaster=yes", "ControlPersist=no", "ClearAllForwardings=yes"].flatMap((text) => [
      "-o",
      text,
    ])
    const args = [...timeouts, ...options, "-S", this.controlPath, "-N", "-T", ...destination]
    this.#exited = exitOf(spawn("/bin/sh", ["-c", supervisor, "sh", folder, ...args])).then((exit) => {
      this.#exit = exit
      return exit
    })
    this.ready = this.#waitForLogin()
  }

  get isLost(): boolean {
    return this.#exit !== undefined
  }

  async failure(): Promise<Error | undefined> {
    if (!this.isLost && existsSync(this.controlPath)) return undefined
    // The control socket is gone, so ssh should exit. If it does not, something has only cleaned the temporary folder.
    const exit = await Promise.race([this.#exited, delay(2_000, undefined, { ref: false })])
    // Keep only the last line. Earlier ones are banners, and errors of single streams.
    return exit && errorOf({ ...exit, message: exit.message.split("\n").at(-1) ?? "" })
  }

  forward(remote: string): Promise<string | undefined> {
    const local = this.#forwards.get(remote) ?? this.#addForward(`${this.controlPath}${this.#forwards.size}`, remote)
    this.#forwards.set(remote, local)
    return local
  }

  async #addForward(local: string, remote: string): Promise<string | undefined> {
    // The user's configuration is ignored, or ssh would also add the forwards that it lists.
    const args = ["-F", "/dev/null", "-S", this.controlPath, "-O", "forward", "-L", `${local}:${remote}`, "--", "host"]
    const { code } = await exitOf(spawn("ssh", args))
    return code === 0 && (await responds(local)) ? local : undefined
  }

  async #waitForLogin(): Promise<boolean> {
    while (this.#exit === undefined) {
      if (existsSync(this.controlPath)) return true
      await delay(poll_ms, undefined, { ref: false })
    }
    const { code, message } = this.#exit
    // An error about the control socket only means that logins cannot be shared: some file systems have no sockets or
    // hard links.
    if (code !== sshFailed || message.includes(this.controlPath)) return false
    throw errorOf(this.#exit)
  }
}

/** Whether a forwarded socket works. sshd refuses a forward only when it is used. */
function responds(socketPath: string): Promise<boolean> {
  const socket = connect({ socketPath }).unref()
  socket.write("GET /_ping HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")
  return new Promise<boolean>((resolve) => {
    socket.on("data", () => resolve(true))
    for (const event of ["end", "error"]) socket.on(event, () => resolve(false))
  }).finally(() => socket.destroy())
}
