import { spawn } from "node:child_process"
import { setTimeout as delay } from "node:timers/promises"
import type { Login } from "./master.ts"
import { type Exit, errorOf, exitOf, keepAlive_s, keepAlivesMissed_max, sshFailed, timeouts } from "./process.ts"

/**
 * The ControlMaster that the user keeps open, so as not to type a password or touch a key for each command.
 * If the configuration has ControlPersist, this starts it. Rejects if that login fails.
 */
export async function findUsersMaster(destination: ReadonlyArray<string>): Promise<UsersMaster | undefined> {
  const check = () => runSsh(["-O", "check", ...destination])
  const { code, message } = await check()
  if (code === 0) return new UsersMaster(destination)
  if (!message.includes("Control socket connect")) return undefined

  const { output: settings } = await runSsh(["-G", ...destination])
  if (!/^controlmaster auto$/m.test(settings) || /^controlpersist no$/m.test(settings)) return undefined
  const login = await runSsh([...timeouts, "-T", ...destination, "true"])
  if (login.code === sshFailed) throw errorOf(login)
  return (await check()).code === 0 ? new UsersMaster(destination) : undefined
}

/**
 * The user's own ControlMaster. It may have no keepalives, and ssh cannot add them later, so this runs `true` over it
 * now and then.
 */
class UsersMaster implements Login {
  readonly options = ["-o", "ControlMaster=no"]
  readonly ready = Promise.resolve(true)
  sessions = 0
  readonly #onSilence = new Set<(error: Error) => void>()
  #error: Error | undefined
  #isClosed = false

  constructor(destination: ReadonlyArray<string>) {
    void this.#watch(destination)
  }

  get isLost(): boolean {
    return this.#isClosed || this.#error !== undefined
  }

  async failure(): Promise<Error | undefined> {
    return this.#error
  }

  /** Never forwards a socket, because the forward would outlive this process. */
  async forward(): Promise<undefined> {
    return undefined
  }

  onSilence(listener: (error: Error) => void): () => void {
    this.#onSilence.add(listener)
    return () => this.#onSilence.delete(listener)
  }

  async #watch(destination: ReadonlyArray<string>): Promise<void> {
    // A refused session also shows that the link is alive. ProxyCommand=false keeps ssh from logging in again after it.
    const probe = [...this.options, "-o", "ProxyCommand=false", "-T", ...destination, "true"]
    while (!this.#isClosed) {
      await delay(keepAlive_s * 1_000, undefined, { ref: false })
      const timeout = AbortSignal.timeout(keepAlive_s * keepAlivesMissed_max * 1_000)
      const { code } = await runSsh(probe, timeout)

      if (timeout.aborted) {
        this.#error = new Error(`${destination.at(-1)} is not responding over your ControlMaster connection`)
        for (const listener of this.#onSilence) listener(this.#error)
        return
      }
      if (code === sshFailed) this.#isClosed = (await runSsh(["-O", "check", ...destination])).code !== 0
    }
  }
}

async function runSsh(args: ReadonlyArray<string>, signal?: AbortSignal): Promise<Exit & { readonly output: string }> {
  const ssh = spawn("ssh", args, { signal })
  const exited = exitOf(ssh)
  let output = ""
  ssh.stdout.on("data", (chunk) => {
    output += chunk
  })
  ssh.stdin.end()
  return { ...(await exited), output }
}
